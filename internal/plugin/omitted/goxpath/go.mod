module github.com/ChrisTrenkamp/goxpath

go 1.27.0

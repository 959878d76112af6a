module github.com/ChrisTrenkamp/goxpath

go 1.26.0

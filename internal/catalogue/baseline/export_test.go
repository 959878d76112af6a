package baseline

var Reserved = reserved

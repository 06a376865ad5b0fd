module barnabas

go 1.27

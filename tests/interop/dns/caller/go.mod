module caller

go 1.27

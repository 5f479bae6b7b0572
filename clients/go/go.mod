module kontiki.invalid/kontiki.git/clients/go

go 1.27

module situations

go 1.27

require kontiki.invalid/kontiki.git/clients/go v0.0.0

replace kontiki.invalid/kontiki.git/clients/go => ../../../../clients/go

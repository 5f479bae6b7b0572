package main

import (
	"crypto/sha256"
	"crypto/sha512"
	"os"
	"time"

	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"
)

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.ClientID = "tests"
	config.Metadata.Retry.Max = 40 // for 10 s, which is longer than a broker's death keeps a partition without a leader
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.MaxMessageBytes = 2_000_000
	config.Producer.Flush.Frequency = 5 * time.Millisecond
	config.Producer.Retry.Max = 100
	config.Consumer.MaxWaitTime = 100 * time.Millisecond
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	if path := os.Getenv("KCAT_CONFIG"); path != "" {
		logIn(config, settings(path))
	}
	return config
}

func logIn(config *sarama.Config, given map[string]string) {
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = trusting(given)
	config.Net.SASL.Enable = true
	config.Net.SASL.User, config.Net.SASL.Password = given["sasl.username"], given["sasl.password"]
	config.Net.SASL.Mechanism = sarama.SASLMechanism(given["sasl.mechanism"])
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient {
		if config.Net.SASL.Mechanism == sarama.SASLTypeSCRAMSHA512 {
			return &login{hash: sha512.New}
		}
		return &login{hash: sha256.New}
	}
}

// login is the exchange of SCRAM, which sarama leaves to the application.
type login struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (one *login) Begin(user, password, authorization string) error {
	client, err := one.hash.NewClient(user, password, authorization)
	if err == nil {
		one.ClientConversation = client.NewConversation()
	}
	return err
}

// Confluent's serializers for Go; see README.md.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	sr "github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	avro "github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type customer struct {
	Name string `avro:"name" json:"name"`
}

type order struct {
	ID       string   `avro:"id" json:"id"`
	Customer customer `avro:"customer" json:"customer"`
}

type part struct {
	Name            string
	Customer, Order json.RawMessage
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func register(client sr.Client, topic, kind string, given part) {
	subject, format := topic+"-customer", strings.ToUpper(kind)
	must(client.Register(subject, sr.SchemaInfo{Schema: string(given.Customer), SchemaType: format}, false))
	must(client.Register(topic+"-value", sr.SchemaInfo{Schema: string(given.Order), SchemaType: format,
		References: []sr.Reference{{Name: given.Name, Subject: subject, Version: 1}}}, false))
}

func main() {
	client, prefix := must(sr.NewClient(sr.NewConfig(os.Args[1]))), os.Args[2]+"-"
	var given struct {
		Avro, JSON part
		Protobuf   json.RawMessage
	}
	check(json.Unmarshal(must(os.ReadFile(os.Args[3])), &given))
	own := order{"1", customer{"go"}}

	register(client, prefix+"avro", "avro", given.Avro)
	avroConfig := avro.NewSerializerConfig()
	avroConfig.AutoRegisterSchemas, avroConfig.UseLatestVersion = false, true
	avroWriter := must(avro.NewSerializer(client, serde.ValueSerde, avroConfig))
	fmt.Printf("avro %x\n", must(avroWriter.Serialize(prefix+"avro", &own)))

	register(client, prefix+"json", "json", given.JSON)
	jsonConfig := jsonschema.NewSerializerConfig()
	jsonConfig.AutoRegisterSchemas, jsonConfig.UseLatestVersion, jsonConfig.EnableValidation = false, true, true
	jsonWriter := must(jsonschema.NewSerializer(client, serde.ValueSerde, jsonConfig))
	fmt.Printf("json %x\n", must(jsonWriter.Serialize(prefix+"json", &own)))

	var files descriptorpb.FileDescriptorSet
	check(protojson.Unmarshal(given.Protobuf, &files))
	described := must(must(protodesc.NewFiles(&files)).FindDescriptorByName("shop.Order"))
	message := dynamicpb.NewMessage(described.(protoreflect.MessageDescriptor))
	check(protojson.Unmarshal(must(json.Marshal(own)), message))
	protoWriter := must(protobuf.NewSerializer(client, serde.ValueSerde, protobuf.NewSerializerConfig()))
	fmt.Printf("protobuf %x\n", must(protoWriter.Serialize(prefix+"protobuf", message)))

	avroReader := must(avro.NewDeserializer(client, serde.ValueSerde, avro.NewDeserializerConfig()))
	jsonReader := must(jsonschema.NewDeserializer(client, serde.ValueSerde, jsonschema.NewDeserializerConfig()))
	protoReader := must(protobuf.NewDeserializer(client, serde.ValueSerde, protobuf.NewDeserializerConfig()))
	check(protoReader.ProtoRegistry.RegisterMessage(message.Type()))
	for {
		var kind string
		var bytes []byte
		if _, err := fmt.Scanf("%s %x\n", &kind, &bytes); err != nil {
			return
		}
		var read order
		switch kind {
		case "avro":
			check(avroReader.DeserializeInto(prefix+kind, bytes, &read))
		case "json":
			check(jsonReader.DeserializeInto(prefix+kind, bytes, &read))
		default:
			value := must(protoReader.Deserialize(prefix+kind, bytes)).(*dynamicpb.Message)
			check(json.Unmarshal(must(protojson.Marshal(value)), &read))
		}
		fmt.Println(read.Customer.Name)
	}
}

// Confluent's serializers for Node; see README.md.
const fs = require("node:fs");
const sr = require("@confluentinc/schemaregistry");
const pb = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

async function main(url, prefix, file) {
  const given = JSON.parse(fs.readFileSync(file, "utf8"));
  const client = new sr.SchemaRegistryClient({ baseURLs: [url] });
  const value = sr.SerdeType.VALUE;
  const order = { id: "1", customer: { name: "node" } };
  for (const [kind, Serializer] of [["avro", sr.AvroSerializer], ["json", sr.JsonSerializer]]) {
    const [part, schemaType, subject] = [given[kind], kind.toUpperCase(), `${prefix}-${kind}-customer`];
    await client.register(subject, { schemaType, schema: JSON.stringify(part.customer) });
    await client.register(`${prefix}-${kind}-value`, {
      schemaType, schema: JSON.stringify(part.order), references: [{ name: part.name, subject, version: 1 }],
    });
    const bytes = await new Serializer(client, value, { useLatestVersion: true }).serialize(`${prefix}-${kind}`, order);
    console.log(kind, bytes.toString("hex"));
  }
  const Order = pb.createFileRegistry(pb.fromJson(FileDescriptorSetSchema, given.protobuf)).getMessage("shop.Order");
  const serializer = new sr.ProtobufSerializer(client, value, { autoRegisterSchemas: true });
  serializer.registry.add(Order);
  console.log("protobuf", (await serializer.serialize(`${prefix}-protobuf`, pb.create(Order, order))).toString("hex"));
  const readers = { avro: sr.AvroDeserializer, json: sr.JsonDeserializer, protobuf: sr.ProtobufDeserializer };
  for (const line of fs.readFileSync(0, "utf8").split("\n").filter(Boolean)) {
    const [kind, digits] = line.split(" ");
    const read = await new readers[kind](client, value, {}).deserialize(`${prefix}-${kind}`, Buffer.from(digits, "hex"));
    console.log(read.customer.name);
  }
}

main(...process.argv.slice(2));

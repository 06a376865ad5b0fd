import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

/**
 * Reads lines with a JSON list of two schema texts. Answers each with an object: how the first one is printed, a value
 * of it in both encodings, and whether the second one can read it. Members are missing for invalid schemas.
 */
public class AvroOracle {
  public static void main(String[] arguments) throws IOException {
    ObjectMapper json = new ObjectMapper();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] texts = json.readValue(line, String[].class);
      Schema writer = parse(texts[0]);
      Schema reader = parse(texts[1]);
      Map<String, Object> answer = new HashMap<>();
      if (writer != null) {
        answer.put("printed", writer.toString());
        addValue(writer, answer);
      }
      if (writer != null && reader != null) {
        answer.put("reads", SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType()
            == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE);
      }
      System.out.writeBytes(json.writeValueAsBytes(answer));
      System.out.println();
    }
  }

  private static Schema parse(String text) {
    try {
      return new Schema.Parser().parse(text);
    } catch (RuntimeException invalid) {
      return null;
    }
  }

  /** Adds nothing for a recursive type, whose random value may never end. */
  private static void addValue(Schema schema, Map<String, Object> answer) throws IOException {
    if (isRecursive(schema, new ArrayDeque<>())) return;
    Object value = new RandomData(schema, 1, 1L).iterator().next();
    ByteArrayOutputStream binary = new ByteArrayOutputStream();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (Encoder encoder : new Encoder[] {
        EncoderFactory.get().binaryEncoder(binary, null), EncoderFactory.get().jsonEncoder(schema, text)}) {
      new GenericDatumWriter<>(schema).write(value, encoder);
      encoder.flush();
    }
    answer.put("binary", Base64.getEncoder().encodeToString(binary.toByteArray()));
    answer.put("json", text.toString(StandardCharsets.UTF_8));
  }

  private static boolean isRecursive(Schema schema, Deque<Schema> open) {
    if (open.stream().anyMatch(outer -> outer == schema)) return true;
    open.push(schema);
    boolean found = switch (schema.getType()) {
      case RECORD -> schema.getFields().stream().anyMatch(field -> isRecursive(field.schema(), open));
      case UNION -> schema.getTypes().stream().anyMatch(branch -> isRecursive(branch, open));
      case ARRAY -> isRecursive(schema.getElementType(), open);
      case MAP -> isRecursive(schema.getValueType(), open);
      default -> false;
    };
    open.pop();
    return found;
  }
}

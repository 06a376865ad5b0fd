import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.InputStreamReader;
import java.security.URIParameter;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Answers each line "QUESTION TEXT..." with "ok TEXT..." or "refused". The texts are in Base64. */
public final class AccessOracle {
    public static void main(String[] arguments) throws Exception {
        var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = lines.readLine()) != null; ) {
            String[] words = line.split(" ", -1);
            for (int i = 1; i < words.length; i++)
                words[i] = new String(Base64.getDecoder().decode(words[i]), UTF_8);
            try {
                var out = new StringBuilder("ok");
                for (String text : answer(words))
                    out.append(' ').append(Base64.getEncoder().encodeToString(text.getBytes(UTF_8)));
                System.out.println(out);
            } catch (Exception refusal) {
                System.out.println("refused");
            }
        }
    }

    private static List<String> answer(String[] words) throws Exception {
        switch (words[0]) {
            case "jaas-file": // a path
                var file = new URIParameter(new File(words[1]).toURI());
                Configuration.setConfiguration(Configuration.getInstance("JavaLoginConfig", file));
                return users(Map.of());
            case "jaas-setting":
                return users(Map.of("plain.sasl.jaas.config", new Password(words[1])));
            case "rules":
                return List.of(SslPrincipalMapper.fromRules(words[1]).toString());
            default: // "principal" with rules and a certificate
                var source = new ByteArrayInputStream(words[2].getBytes(UTF_8));
                var certificate = CertificateFactory.getInstance("X.509").generateCertificate(source);
                String subject = ((X509Certificate) certificate).getSubjectX500Principal().getName();
                return List.of(SslPrincipalMapper.fromRules(words[1]).getName(subject));
        }
    }

    /** Names and passwords, in turn, that the listener GATE accepts for PLAIN. */
    private static List<String> users(Map<String, ?> settings) {
        List<AppConfigurationEntry> entries =
            JaasContext.loadServerContext(new ListenerName("GATE"), "PLAIN", settings).configurationEntries();
        List<String> found = new ArrayList<>();
        for (AppConfigurationEntry entry : entries) {
            for (String key : entry.getOptions().keySet()) {
                String password = JaasContext.configEntryOption(entries, key, PlainLoginModule.class.getName());
                if (key.startsWith("user_") && password != null)
                    found.addAll(List.of(key.substring(5), password));
            }
        }
        return found;
    }
}

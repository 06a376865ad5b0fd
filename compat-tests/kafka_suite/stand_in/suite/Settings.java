package suite;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/** Translates the settings that a test gives a node to the properties file of one start of Barnabas. */
final class Settings {
    /** The listener and the super user through which tests change ACLs, as they do in Kafka's controller. */
    static final String OWN = "STANDIN";
    private static final String BUILDER = "principal.builder.class";

    /** A listener whose clients connect to a forwarder at {@code port}. */
    record Forwarded(int port, int nodePort, Supplier<String> user) { }

    final List<Forwarded> forwarded = new ArrayList<>();
    private final Map<String, String> values = new TreeMap<>();
    private final Map<String, String> protocols = new LinkedHashMap<>();
    private final KafkaConfig config;
    private final Ports ports;

    /**
     * {@code controller} has the settings of a controller of the cluster. {@code asBroker} is false for a controller,
     * and for a combined node whose broker the test has stopped.
     */
    Settings(KafkaConfig config, KafkaConfig controller, Ports ports, Map<Integer, Integer> voterPorts,
             boolean asBroker) {
        this.config = config;
        this.ports = ports;
        config.originals().forEach((key, value) -> {
            if (value != null) {
                values.put(key, text(value));
            }
        });
        config.effectiveListenerSecurityProtocolMap().forEach((name, kind) -> protocols.put(name.value(), kind.name));
        if (!asBroker) {
            keepOnlyController();
        }
        values.computeIfPresent("controller.quorum.voters", (key, voters) -> join(split(voters).map(voter -> {
            int id = Integer.parseInt(voter.split("@")[0]);
            return withPort(voter, () -> id == config.nodeId() ? ports.of(controllerListener()) : voterPorts.get(id));
        })));
        split(values.get("listeners")).filter(listener -> !listener.endsWith(":0"))
            .forEach(listener -> ports.set(nameOf(listener), Integer.parseInt(listener.replaceAll(".*:", ""))));
        for (String key : List.of("listeners", "advertised.listeners")) {
            values.computeIfPresent(key, (same, listeners) ->
                join(split(listeners).map(listener -> withPort(listener, () -> ports.of(nameOf(listener))))));
        }
        replacePrincipalBuilders(controller);
        if (config.getBoolean("remote.log.storage.system.enable")) {
            useFolderAsStore();
        }
        if (values.get("process.roles").contains("controller") && values.containsKey("authorizer.class.name")) {
            append("listeners", ",", OWN + "://127.0.0.1:" + ports.of(OWN));
            append("controller.listener.names", ",", OWN);
            append("super.users", ";", "User:" + OWN);
            acceptTokens(OWN, OWN);
        }
        values.put("listener.security.protocol.map",
            join(protocols.entrySet().stream().map(entry -> entry.getKey() + ":" + entry.getValue())));
        if (Runner.testClass.startsWith("kafka.server.")) { // its tests of groups compare the intervals of heartbeats
            values.put("barnabas.group.prompt.rebalance", "false");
        }
        if (Runner.testClass.endsWith(".PlaintextAdminIntegrationTest")) { // a fetch must be the first to find damage
            values.put("barnabas.log.check.bytes.per.second", "0");
        }
    }

    void write(Path file, Map<String, String> further) throws IOException {
        Properties properties = new Properties();
        properties.putAll(values);
        properties.putAll(further);
        try (OutputStream out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
    }

    private String controllerListener() {
        return config.controllerListenerNames().get(0);
    }

    private void keepOnlyController() {
        values.put("process.roles", "controller");
        values.put("log.dirs", config.metadataLogDir());
        for (String key : List.of("listeners", "advertised.listeners")) {
            values.computeIfPresent(key, (same, listeners) ->
                join(split(listeners).filter(listener -> config.controllerListenerNames().contains(nameOf(listener)))));
        }
        values.remove("advertised.listeners", "");
    }

    /** The tests name Java classes as the store, and give the settings of its metadata a prefix of their own. */
    private void useFolderAsStore() {
        values.keySet().removeIf(key -> key.matches(
            "(rsm|rlmm)\\.config\\..*|remote\\.log\\.\\w+\\.manager\\.(class\\.name|impl\\.prefix)"));
        config.remoteLogManagerConfig().remoteLogMetadataManagerProps()
            .forEach((key, value) -> values.put("rlmm.config." + key, text(value)));
        values.put("barnabas.remote.url", "file://" + RemoteStore.FOLDER);
    }

    private void replacePrincipalBuilders(KafkaConfig controller) {
        values.putIfAbsent("advertised.listeners", "");
        List<String> listeners = new ArrayList<>();
        for (String listener : split(values.get("listeners")).toList()) {
            String name = nameOf(listener);
            Supplier<String> user = userAt(config, name);
            if (user == null) {
                listeners.add(listener);
                continue;
            }
            int hidden = ports.of(name + " behind its forwarder");
            forwarded.add(new Forwarded(ports.of(name), hidden, user));
            listeners.add(name + "://127.0.0.1:" + hidden);
            if (split(values.get("advertised.listeners")).noneMatch(other -> nameOf(other).equals(name))) {
                append("advertised.listeners", ",", listener);
            }
            acceptTokens(name, user.get());
            if (name.equals(config.interBrokerListenerName().value())) {
                values.remove("security.inter.broker.protocol");
                values.put("inter.broker.listener.name", name);
                values.put("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER");
            }
        }
        values.put("listeners", join(listeners.stream()));
        values.remove("advertised.listeners", "");
        Supplier<String> atController = userAt(controller, controllerListener());
        if (atController != null) {
            acceptTokens(controllerListener(), atController.get());
            values.put("sasl.mechanism.controller.protocol", "OAUTHBEARER");
        }
        values.keySet().removeIf(key -> key.endsWith(BUILDER));
    }

    /** Returns what the test's principal builder makes of a connection, or null if the listener has none. */
    private static Supplier<String> userAt(KafkaConfig config, String listener) {
        Map<String, Object> given = config.originals();
        Object type = given.getOrDefault(prefix(listener) + BUILDER, given.get(BUILDER));
        if (type == null) {
            return null;
        }
        if (config.effectiveListenerSecurityProtocolMap().entrySet().stream().noneMatch(
            entry -> entry.getKey().value().equals(listener) && entry.getValue() == SecurityProtocol.PLAINTEXT)) {
            throw new Internals("a principal builder for TLS or SASL");
        }
        try {
            KafkaPrincipalBuilder builder = Utils.newInstance(text(type), KafkaPrincipalBuilder.class);
            return () -> {
                KafkaPrincipal principal = builder.build(
                    new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener));
                if (!principal.getPrincipalType().equals(KafkaPrincipal.USER_TYPE)) {
                    throw new Internals("principals of the type " + principal.getPrincipalType());
                }
                return principal.getName();
            };
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(missing);
        }
    }

    /** {@code user} is the name with which this node logs in at that listener of other nodes. */
    private void acceptTokens(String listener, String user) {
        protocols.put(listener, "SASL_PLAINTEXT");
        values.put(prefix(listener) + "sasl.enabled.mechanisms", "OAUTHBEARER");
        values.put(prefix(listener) + "oauthbearer.sasl.jaas.config",
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
            + "unsecuredLoginStringClaim_sub=\"" + user + "\";");
    }

    private void append(String key, String separator, String item) {
        values.merge(key, item, (old, added) -> old.isEmpty() ? added : old + separator + added);
    }

    private static String prefix(String listener) {
        return "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
    }

    private static String nameOf(String listener) {
        return listener.split(":")[0].toUpperCase(Locale.ROOT);
    }

    private static String withPort(String address, Supplier<Integer> port) {
        return address.endsWith(":0") ? address.substring(0, address.length() - 1) + port.get() : address;
    }

    private static Stream<String> split(String list) {
        return Stream.of(list.split(",")).map(String::trim).filter(item -> !item.isEmpty());
    }

    private static String join(Stream<String> items) {
        return items.collect(Collectors.joining(","));
    }

    private static String text(Object value) {
        if (value instanceof Collection<?> items) {
            return join(items.stream().map(Settings::text));
        }
        return value instanceof Password secret ? secret.value()
            : value instanceof Class<?> type ? type.getName() : value.toString();
    }
}

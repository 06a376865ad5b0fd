package barnabas;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** Chooses between the program and the image. */
final class Command {
    private Command() {}

    /** Starts {@code barnabas cluster}, with its log and its report on the standard output. */
    static Process start(Config config) throws IOException {
        Optional<String> image = Optional.of(config.image).filter(name -> !name.isEmpty())
                .or(() -> variable("BARNABAS_IMAGE"));
        Optional<String> program = image.isPresent() ? Optional.empty() : findProgram();
        List<String> words = new ArrayList<>();
        String registry = "127.0.0.1:0";
        if (program.isPresent()) {
            words.addAll(List.of(program.get(), "cluster", "--port=0", "--http-port=0"));
        } else {
            registry = addContainer(words, image.orElse("barnabas"), config);
        }
        Map<String, Object> settings = new LinkedHashMap<>(config.settings);
        settings.putAll(Map.of("barnabas.test.controls", true, "barnabas.addresses.file", "stderr"));
        if (config.hasRegistry) settings.put("barnabas.registry.listeners", "http://" + registry);
        words.addAll(List.of("--nodes=" + config.nodes, "--temporary"));
        settings.forEach((name, value) -> words.add("--override=" + name + "=" + value));
        ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
        builder.environment().put("BARNABAS_SEED", config.seed == null ? "" : config.seed.toString());
        try {
            return builder.start();
        } catch (IOException error) {
            if (program.isPresent()) throw error;
            throw new KafkaException("The image " + image.orElse("barnabas") + " needs the command docker, which is "
                    + "not on the PATH. On Linux, BARNABAS_PROGRAM can name the program instead.", error);
        }
    }

    private static Optional<String> variable(String name) {
        return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isEmpty());
    }

    /** Returns the program that BARNABAS_PROGRAM names, the one in this jar, or the one on the PATH. */
    private static Optional<String> findProgram() throws IOException {
        Optional<String> named = variable("BARNABAS_PROGRAM");
        if (named.isPresent() || !System.getProperty("os.name").equals("Linux")) return named;
        return unpackProgram().or(() -> Stream.of(variable("PATH").orElse("").split(":"))
                .map(folder -> Path.of(folder, "barnabas").toAbsolutePath())
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file)).findFirst())
                .map(Path::toString);
    }

    /** Copies the jar's program and its libraries to the user's cache, unless they are there. */
    private static synchronized Optional<Path> unpackProgram() throws IOException {
        String carried = "linux-" + System.getProperty("os.arch") + "/";
        List<String> index; // It has a digest of the files, and then their names.
        try (InputStream stream = Command.class.getResourceAsStream(carried + "index")) {
            if (stream == null) return Optional.empty();
            index = new String(stream.readAllBytes(), UTF_8).lines().toList();
        }
        Path folder = Path.of(variable("XDG_CACHE_HOME").orElse(System.getProperty("user.home") + "/.cache"),
                "barnabas", index.getFirst());
        for (String name : index.subList(1, index.size())) {
            Path file = folder.resolve(name);
            if (Files.exists(file)) continue;
            // Another JVM may unpack at the same time, so each file appears only when it is complete.
            Path partial = Files.createTempFile(Files.createDirectories(file.getParent()), null, null);
            try (InputStream stream = Command.class.getResourceAsStream(carried + name)) {
                Files.copy(stream, partial, StandardCopyOption.REPLACE_EXISTING);
                partial.toFile().setExecutable(true);
                Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(partial);
            }
        }
        return Optional.of(folder.resolve("bin/barnabas"));
    }

    /**
     * Returns an address for a registry. Each port has the same number outside, so the addresses that the brokers
     * report are valid there.
     */
    private static String addContainer(List<String> words, String image, Config config) throws IOException {
        // The brokers, the controller, the HTTP endpoints and the registry need ports.
        int count = 2 * config.nodes + 2;
        int first = freePorts(count);
        String span = first + "-" + (first + count - 1);
        words.addAll(List.of("docker", "run", "--rm", "--interactive", "--pull=never", "--no-healthcheck",
                "--entrypoint=barnabas", "--publish=127.0.0.1:" + span + ":" + span));
        if (config.seed instanceof Path seed) { // It may name files beside it.
            boolean isFolder = Files.isDirectory(seed);
            words.add("--mount=type=bind,source=" + (isFolder ? seed : seed.getParent()) + ",target=/seed,readonly");
            words.add("--env=BARNABAS_SEED=/seed/" + (isFolder ? "" : seed.getFileName()));
        }
        words.addAll(List.of(image, "cluster", "--port=" + first, "--http-port=" + (first + config.nodes + 1),
                "--all-addresses"));
        return "0.0.0.0:" + (first + count - 1);
    }

    /** Returns the first of consecutive ports, below those that systems give to outgoing connections. */
    private static int freePorts(int count) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(20_000, 32_000);
            try {
                for (int port = first; port < first + count; port++) {
                    new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.1")).close();
                }
                return first;
            } catch (IOException error) {
                if (attempt == 100) throw error;
            }
        }
    }
}

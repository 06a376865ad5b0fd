package kafka.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.bootstrap.BootstrapDirectory;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.PropertiesUtils;
import org.apache.kafka.server.authorizer.Authorizer;
import scala.Option;
import suite.Facade;
import suite.Node;

/** A controller of Barnabas. A test that calls any other method of Kafka's class gets a NoSuchMethodError. */
public class ControllerServer {
    private final SharedServer shared;
    private final Node node;
    private final CompletableFuture<Integer> firstPort = new CompletableFuture<>();

    public ControllerServer(SharedServer shared, KafkaConfigSchema schema, BootstrapMetadata bootstrap) {
        this.shared = shared;
        node = shared.node;
        // The test kit formats with default features and a random directory id. It gives those that the test
        // expects only to the constructors.
        shared.prepare = () -> {
            String directory = node.config.metadataLogDir();
            try {
                Path identity = Path.of(directory, "meta.properties");
                if (Files.exists(identity)) {
                    // A directory that the test has kept from an earlier cluster keeps its ids.
                    Object stored = PropertiesUtils.readPropertiesFile(identity.toString()).get("cluster.id");
                    if (shared.clusterId().equals(stored)) {
                        PropertiesUtils.writePropertiesFile(
                            shared.metaPropsEnsemble().logDirProps().get(directory).toProperties(),
                            identity.toString(), false);
                    }
                    new BootstrapDirectory(directory).writeBinaryFile(bootstrap);
                }
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        };
    }

    public void startup() {
        synchronized (node) {
            if (!node.runs()) {
                shared.prepare.run();
                node.launch(node.hasRole("broker"));
            }
        }
        // A voter of several is not ready before a majority runs.
        node.awaitStart(config().quorumConfig().voters().size() != 1 || node.hasRole("broker"));
        firstPort.complete(node.ports.of(config().controllerListenerNames().get(0)));
    }

    public void shutdown() {
        node.stop();
    }

    public void awaitShutdown() {
        Node.await(() -> !node.runs(), 120_000);
    }

    public CompletableFuture<Integer> socketServerFirstBoundPortFuture() {
        return firstPort;
    }

    public SharedServer sharedServer() {
        return shared;
    }

    public KafkaConfig config() {
        return node.config;
    }

    public String clusterId() {
        return shared.clusterId();
    }

    public SocketServer socketServer() {
        return shared.views.socketServer();
    }

    public KafkaRaftManager<?> raftManager() {
        return shared.raftManager();
    }

    public Option<Plugin<Authorizer>> authorizerPlugin() {
        return shared.views.authorizerPlugin();
    }

    public QuotaFactory.QuotaManagers quotaManagers() {
        return shared.views.quotaManagers();
    }

    public Controller controller() {
        return Facade.of(Controller.class, new Object() {
            public boolean isActive() {
                return node.scrape().value("kafka_controller_kafkacontroller_activecontrollercount") == 1;
            }

            public CompletableFuture<Void> waitForReadyBrokers(int count) {
                boolean ready = Node.await(() -> node.image().cluster().brokers().values().stream()
                    .filter(broker -> !broker.fenced()).count() >= count, 120_000);
                return ready ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(new AssertionError("fewer than " + count + " brokers are ready"));
            }

            public CompletableFuture<Map<String, Uuid>> findAllTopicIds(ControllerRequestContext caller) {
                Map<String, Uuid> ids = new HashMap<>();
                node.image().topics().topicsByName().forEach((name, topic) -> ids.put(name, topic.id()));
                return CompletableFuture.completedFuture(ids);
            }

            public CompletableFuture<?> findTopicIds(ControllerRequestContext caller, Collection<String> names) {
                Map<String, Uuid> ids = findAllTopicIds(caller).join();
                Map<String, ResultOrError<Uuid>> found = new HashMap<>();
                names.forEach(name -> found.put(name, ids.containsKey(name) ? new ResultOrError<>(ids.get(name))
                    : new ResultOrError<>(new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION))));
                return CompletableFuture.completedFuture(found);
            }
        });
    }
}

// Package barnabas runs Barnabas, a broker for Apache Kafka's protocol, as a child process of your tests.
//
//	func TestOrders(t *testing.T) {
//		kafka := barnabas.New(t, barnabas.Config{})
//		// Give kafka.BootstrapServers to your clients.
//	}
package barnabas

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

const startTimeout, stopTimeout = time.Minute, 10 * time.Second

// Config describes the brokers. Its zero value is one empty broker.
type Config struct {
	Nodes    int               // The number of brokers is 1 by default.
	Settings map[string]string // These are settings of a broker, such as "num.partitions".
	Seed     string            // This is the path of a seed file or folder, which every reset applies.
	Registry bool              // This adds a schema registry.
	Image    string            // With this or the variable BARNABAS_IMAGE, the brokers run in Docker.
}

// Node has the addresses of one broker.
type Node struct {
	ID        int               `json:"node_id"`
	Listeners map[string]string `json:"listeners"`
	HTTP      string            `json:"http"`
}

// Kafka is a cluster on free ports of 127.0.0.1, with its data in a temporary folder. Several goroutines may
// use it. It ends with this process at the latest.
type Kafka struct {
	BootstrapServers string `json:"bootstrap_servers"` // Commas separate the addresses.
	SchemaRegistry   string `json:"schema_registry"`   // This URL is empty without Config.Registry.
	HTTP             string `json:"http"`
	Token            string `json:"token"`
	ClusterID        string `json:"cluster_id"`
	Nodes            []Node `json:"nodes"`

	process *exec.Cmd
	input   io.Closer
	ended   chan struct{}
	mutex   sync.Mutex // guards log
	log     strings.Builder
}

// New starts brokers for this test alone, so the test may be parallel. A failed start fails the test. The
// test's cleanup stops the brokers, and shows the clients' timeline if the test has failed.
func New(t testing.TB, config Config) *Kafka {
	t.Helper()
	kafka, err := Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.Close)
	kafka.Watch(t)
	return kafka
}

// Watch shows what the clients do from now on if the test fails. Call it for brokers that tests share.
func (k *Kafka) Watch(t testing.TB) {
	began := time.Now()
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		text, err := k.TimelineText(Since(began))
		if err != nil {
			text = fmt.Sprint("The timeline is not available: ", err)
		}
		t.Logf("Clients of Barnabas:\n%s", text)
	})
}

// Start starts brokers outside a test, such as in TestMain. The error of a failed start has their log.
func Start(config Config) (*Kafka, error) {
	process, err := command(config)
	if err != nil {
		return nil, err
	}
	k := &Kafka{process: process, ended: make(chan struct{})}
	if k.input, err = process.StdinPipe(); err != nil {
		return nil, err
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	process.Stderr = process.Stdout
	if err := process.Start(); err != nil {
		return nil, fmt.Errorf("Barnabas did not start: %w", err)
	}
	report := make(chan string, 1)
	go k.readLog(output, report)
	select {
	case line := <-report:
		if json.Unmarshal([]byte(line), k) == nil {
			return k, nil
		}
	case <-k.ended:
	case <-time.After(startTimeout):
	}
	k.Close()
	return nil, fmt.Errorf("Barnabas did not start:\n%s", k.Log())
}

func (k *Kafka) readLog(output io.Reader, report chan<- string) {
	defer close(k.ended)
	defer k.process.Wait()
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		if at := strings.Index(line, `{"bootstrap_servers":`); at >= 0 && report != nil {
			report <- line[at:]
			report = nil
			continue
		}
		k.mutex.Lock()
		k.log.WriteString(line)
		k.mutex.Unlock()
		if err != nil {
			return
		}
	}
}

// Log returns the brokers' log.
func (k *Kafka) Log() string {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	return k.log.String()
}

// Close stops the brokers and deletes their data. It may be called again.
func (k *Kafka) Close() {
	k.input.Close() // The brokers end with their standard input, also in a container.
	select {
	case <-k.ended:
	case <-time.After(stopTimeout):
		k.process.Process.Kill()
		<-k.ended
	}
}

func command(config Config) (process *exec.Cmd, err error) {
	nodes, registry := cmp.Or(config.Nodes, 1), "127.0.0.1:0"
	image, program := cmp.Or(config.Image, os.Getenv("BARNABAS_IMAGE")), os.Getenv("BARNABAS_PROGRAM")
	if program == "" && runtime.GOOS == "linux" {
		program, _ = exec.LookPath("barnabas")
	}
	words := []string{program, "cluster", "--port=0", "--http-port=0"}
	if image != "" || program == "" {
		if words, registry, err = container(cmp.Or(image, "barnabas"), nodes, config.Seed); err != nil {
			return nil, err
		}
	}
	// Kafka's default of 50 partitions for each internal topic would slow down every start.
	settings := map[string]string{"offsets.topic.num.partitions": "3",
		"transaction.state.log.num.partitions": "3", "share.coordinator.state.topic.num.partitions": "3"}
	maps.Copy(settings, config.Settings)
	settings["barnabas.test.controls"], settings["barnabas.addresses.file"] = "true", "stderr"
	if config.Registry {
		settings["barnabas.registry.listeners"] = "http://" + registry
	}
	words = append(words, fmt.Sprint("--nodes=", nodes), "--temporary")
	for name, value := range settings {
		words = append(words, "--override="+name+"="+value)
	}
	process = exec.Command(words[0], words[1:]...)
	process.Env = append(os.Environ(), "BARNABAS_SEED="+config.Seed)
	return process, nil
}

// container returns the start of the command, and an address for a registry. Each port has the same number
// outside, so the addresses that the brokers report are valid there.
func container(image string, nodes int, seed string) (words []string, registry string, err error) {
	if _, err := exec.LookPath("docker"); err != nil {
		return nil, "", fmt.Errorf("The image %s needs the command docker, which is not on the PATH. "+
			"On Linux, BARNABAS_PROGRAM can name the program instead.", image)
	}
	count := 2*nodes + 2 // The brokers, the controller, the HTTP endpoints and the registry need ports.
	first, err := freePorts(count)
	if err != nil {
		return nil, "", err
	}
	last := first + count - 1
	words = []string{"docker", "run", "--rm", "--interactive", "--pull=never", "--no-healthcheck",
		"--entrypoint=barnabas", fmt.Sprintf("--publish=127.0.0.1:%d-%d:%[1]d-%d", first, last)}
	if seed != "" { // It may name files beside it.
		folder, err := filepath.Abs(seed)
		if err != nil {
			return nil, "", err
		}
		name := ""
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			folder, name = filepath.Dir(folder), filepath.Base(folder)
		}
		words = append(words, "--mount=type=bind,source="+folder+",target=/seed,readonly",
			"--env=BARNABAS_SEED=/seed/"+name)
	}
	words = append(words, image, "cluster", fmt.Sprint("--port=", first),
		fmt.Sprint("--http-port=", first+nodes+1), "--all-addresses")
	return words, fmt.Sprint("0.0.0.0:", last), nil
}

// freePorts returns the first of consecutive ports, below those that systems give to outgoing connections.
func freePorts(count int) (int, error) {
attempts:
	for range 100 {
		first := 20_000 + rand.IntN(12_000)
		for port := first; port < first+count; port++ {
			probe, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil {
				continue attempts
			}
			probe.Close()
		}
		return first, nil
	}
	return 0, errors.New("127.0.0.1 has too few consecutive free ports")
}

// Uses Starling over HTTP, fails over between nodes, and retries a write without applying it twice.
// It needs Java 17 or later and no libraries. docs/develop/go-and-java.md explains it.

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.*;
import java.net.http.*;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.time.*;
import java.time.format.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.*;

/** Reads and writes the keys of one bucket. Threads can share an instance. */
public final class Failover {
  private static final long ATTEMPT_MS = 3_000; // a node may take 2 s, and a frozen node never answers
  private static final long RETRY_PERIOD_MS = 15_000; // no attempt starts later than this
  private static final Pattern SUM = Pattern.compile("\"value\":\"(-?\\d+)\"");

  /** The write may have been applied, or may still be. After any other IOException, nothing was written. */
  public static final class InDoubtException extends IOException {
    private static final long serialVersionUID = 1;

    InDoubtException(String reason) {
      super("in doubt: " + reason);
    }
  }

  private final List<URI> nodes;
  private final String bucket;
  private final String token;
  private final HttpClient http;
  private final AtomicInteger current = new AtomicInteger(); // the index of the node to try first

  /** Takes at least one URL, which may have a path. The token and the name of the CA's PEM file may be null. */
  public Failover(List<URI> nodes, String bucket, String token, String caFile)
      throws IOException, GeneralSecurityException {
    nodes.forEach(HttpRequest::newBuilder); // rejects a bad URL now, and not in the middle of a write
    this.nodes = List.copyOf(nodes);
    this.bucket = bucket;
    this.token = token;
    var tls = caFile == null ? SSLContext.getDefault() : trusting(caFile);
    this.http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
  }

  /** Adds to an atomic counter, and returns the sum. */
  public long add(String key, long amount) throws IOException {
    return add(key, amount, null);
  }

  /** Adds once for all calls with the same id, from any program. Null stands for a new id. */
  public long add(String key, long amount, String id) throws IOException {
    // HttpClient would send any other character as "?", and so merge different ids.
    if (id != null && !id.matches("[ -~]+")) throw new IllegalArgumentException("the id must be printable ASCII");
    Map<String, String> headers = id == null ? Map.of() : Map.of("Idempotency-Key", id);
    var response = request("POST", path("/v2/atomic/", key) + "&add=" + amount, headers, new byte[0]);
    var sum = SUM.matcher(new String(response.body(), UTF_8));
    if (!sum.find()) throw new InDoubtException("the answer has no sum");
    return Long.parseLong(sum.group(1));
  }

  /**
   * Replaces the values of a plain key with merge(values), and returns the new value. An absent key has no values, and
   * concurrent writes leave several. Java has no JSON parser, so this reads the bare values that /v1 serves.
   */
  public byte[] update(String key, Function<List<byte[]>, byte[]> merge) throws IOException {
    var read = request("GET", path("/v1/kv/", key), Map.of("Accept", "multipart/mixed"), new byte[0]);
    var context = read.headers().firstValue("Starling-Context").orElseThrow();
    var merged = merge.apply(values(read));
    var written = request("PUT", path("/v2/kv/", key), Map.of("Starling-Context", context), merged);
    var answer = new String(written.body(), UTF_8);
    if (!answer.contains("\"siblings\":")) throw new InDoubtException("the answer is not a node's");
    return merged;
  }

  /** Tries the nodes in turn, and returns the first success. An interrupt ends the call, and stays set. */
  private HttpResponse<byte[]> request(String method, String path, Map<String, String> headers, byte[] body)
      throws IOException {
    var request = HttpRequest.newBuilder().method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    request.header("Idempotency-Key", UUID.randomUUID().toString()); // the same in all attempts
    headers.forEach(request::setHeader);
    if (token != null) request.header("Authorization", "Bearer " + token);

    long started = System.nanoTime();
    boolean isRead = method.equals("GET");
    boolean inDoubt = false;
    String failure;
    try {
      for (long backoff = 50; ; backoff = Math.min(2 * backoff, 1000)) {
        int node = current.get();
        long pause = ThreadLocalRandom.current().nextLong(backoff); // so that clients do not return together
        request.uri(URI.create(nodes.get(node).toString().replaceFirst("/$", "") + path));
        var attempt = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        try {
          var response = attempt.get(ATTEMPT_MS, TimeUnit.MILLISECONDS); // a request's own timeout omits the body
          int status = response.statusCode();
          if (isRead ? response.headers().firstValue("Starling-Context").isPresent() : status == 200) return response;
          var redirect = response.headers().firstValue("Location").map(url -> "redirects are not followed: use " + url);
          failure = status + ": " + redirect.orElse(new String(response.body(), UTF_8));
          inDoubt |= !isRead && status < 400;
          if (status < 500 && status != 429) break;
          pause += response.headers().firstValue("Retry-After").map(Failover::retryAfterMs).orElse(0L);
        } catch (ExecutionException | TimeoutException e) {
          failure = nodes.get(node) + ": " + Objects.requireNonNullElse(e.getCause(), e);
        } finally {
          attempt.cancel(true);
        }
        inDoubt = !isRead; // a later refusal says nothing about this attempt
        current.compareAndSet(node, (node + 1) % nodes.size());
        if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started) + pause > RETRY_PERIOD_MS) break;
        Thread.sleep(pause);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failure = "interrupted";
      inDoubt = !isRead;
    }
    throw inDoubt ? new InDoubtException(failure) : new IOException(failure);
  }

  /** Returns the pause that a Retry-After header asks for, in seconds or as a date. */
  private static long retryAfterMs(String header) {
    if (header.matches("\\d{1,9}")) return 1000 * Long.parseLong(header);
    try {
      var date = DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from);
      return Math.max(Duration.between(Instant.now(), date).toMillis(), 0);
    } catch (DateTimeParseException e) {
      return 0;
    }
  }

  /** Escapes the key and the bucket. URLEncoder writes a space as "+", which in a path would be a plus. */
  private String path(String route, String key) {
    if (key.isEmpty()) throw new IllegalArgumentException("the key is empty");
    return route + URLEncoder.encode(key, UTF_8).replace("+", "%20") + "?bucket=" + URLEncoder.encode(bucket, UTF_8);
  }

  /** Returns the values of a read. Siblings have status 300, and are the parts of a multipart body. */
  private static List<byte[]> values(HttpResponse<byte[]> read) {
    if (read.statusCode() == 404) return List.of();
    if (read.statusCode() == 200) return List.of(read.body());
    var boundary = read.headers().firstValue("Content-Type").orElseThrow().split("boundary=")[1];
    var parts = new String(read.body(), ISO_8859_1).split(Pattern.quote("\r\n--" + boundary)); // one char per byte
    return Arrays.stream(parts, 0, parts.length - 1)
        .map(part -> part.split("\r\n\r\n", 2)[1].getBytes(ISO_8859_1))
        .toList();
  }

  /** Returns a TLS context that trusts only the certificates in a PEM file. */
  private static SSLContext trusting(String caFile) throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (var pem = new FileInputStream(caFile)) {
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("ca" + store.size(), certificate);
      }
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    var tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    return tls;
  }

  /** Returns the union of comma-separated lists and "tea". */
  private static byte[] withTea(List<byte[]> lists) {
    var items = new TreeSet<>(Set.of("tea"));
    for (var list : lists) Collections.addAll(items, new String(list, UTF_8).split(","));
    return String.join(",", items).getBytes(UTF_8);
  }

  public static void main(String[] args) {
    try {
      if (args.length < 2) throw new IllegalArgumentException("usage: java Failover.java CUSTOMER URL...");
      var nodes = Arrays.stream(args).skip(1).map(URI::create).toList();
      var shop = new Failover(nodes, "shop", System.getenv("STARLING_TOKEN"), System.getenv("SSL_CERT_FILE"));
      System.out.println("orders: " + shop.add("orders/" + args[0], 1, System.getenv("ORDER_ID")));
      System.out.println("wishes: " + new String(shop.update("wishes/" + args[0], Failover::withTea), UTF_8));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }
}

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Get-or-load on the proxy port, with the JDK alone. If you have a Redis client, pool or cluster
 * client, pass its method for raw commands as a {@link Client}.
 *
 * <pre>{@code
 * // java -Djavax.net.ssl.trustStore=ca.jks
 * var cache = new RedisCache(RedisCache.connect("cache.internal", 7451, token), false);
 * String user = cache.getOrLoad("user:42", List.of("org:7"), () -> readUser(42));
 * }</pre>
 */
public final class RedisCache {
  private static final System.Logger LOG = System.getLogger("cache");
  private static final String PERMANENT = "(ERR|WRONGTYPE|WRONGPASS|NOAUTH|NOPERM) .*";
  /** A waiting caller occupies a pooled connection, which the loading caller may need. */
  private static final String WAIT_MS = "50";
  private final Client client;
  private final boolean bounded;

  /** Sends a command, whose second element is its key, and throws if the reply is an error. */
  public interface Client {
    Object call(List<String> command) throws IOException;
  }

  /** With {@code bounded}, a replica in this region may serve a hit. */
  public RedisCache(Client client, boolean bounded) {
    this.client = client;
    this.bounded = bounded;
  }

  public static Client connect(String host, int port, String password) {
    return new SocketClient(host, port, password);
  }

  /** Returns the cached value, or that of {@code load}: null if there is no such row. */
  public String getOrLoad(String key, List<String> tags, Callable<String> load) throws Exception {
    List<?> reply = get(key);
    if (!(reply.get(2) instanceof String token)) return (String) reply.get(1);
    List<String> result = List.of("FAILED");
    try {
      String value = load.call();
      result = value == null ? List.of("NOTFOUND") : List.of("VALUE", value, "EX", "600");
      return value;
    } catch (Exception error) {
      // After a failed early refresh, the cached value is still fresh.
      if (reply.get(1) instanceof String cached) return cached;
      throw error;
    } finally {
      var fill = new ArrayList<>(List.of("HOLDFAST.FILL", key, token));
      List.of(result, List.of("TAGS"), tags).forEach(fill::addAll);
      // A lost fill would make other callers wait for the lease to expire, so try twice.
      for (int attempt = 0; attempt < 2; attempt++) {
        try {
          client.call(fill);
          break;
        } catch (IOException | RuntimeException error) {
          LOG.log(System.Logger.Level.WARNING, "cannot cache " + key + ": " + error);
        }
      }
    }
  }

  private List<?> get(String key) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of("HOLDFAST.LOAD", key, "WAIT", WAIT_MS));
    if (bounded) command.add("BOUNDED");
    Exception cause = null;
    // The timeout outlasts the lease of a loader that has crashed.
    for (long start = System.nanoTime(); System.nanoTime() - start < 15e9; Thread.sleep(50)) {
      try {
        var reply = ((List<?>) client.call(command)).stream().map(RedisCache::decode).toList();
        if (!reply.get(0).equals("LOADING")) return reply;
      } catch (IOException | RuntimeException error) {
        if (String.valueOf(error.getMessage()).matches(PERMANENT)) throw error;
        cause = error;
      }
    }
    throw new IOException("timed out waiting for " + key, cause);
  }

  /** Clients return bulk strings either as bytes or decoded. */
  private static Object decode(Object part) {
    return part instanceof byte[] bytes ? new String(bytes, UTF_8) : part;
  }

  /** A minimal client with a connection for each thread. It reconnects after a failure. */
  private static final class SocketClient implements Client {
    private final String host;
    private final int port;
    private final String password;
    private final ThreadLocal<SSLSocket> sockets = new ThreadLocal<>();

    SocketClient(String host, int port, String password) {
      this.host = host;
      this.port = port;
      this.password = password;
    }

    @Override
    public Object call(List<String> command) throws IOException {
      try {
        if (sockets.get() == null || sockets.get().isClosed()) connect();
        SSLSocket socket = sockets.get();
        var request = new StringBuilder("*" + command.size() + "\r\n");
        for (String arg : command) {
          request.append("$" + arg.getBytes(UTF_8).length + "\r\n" + arg + "\r\n");
        }
        socket.getOutputStream().write(request.toString().getBytes(UTF_8));
        return read(new DataInputStream(socket.getInputStream()));
      } catch (IOException error) {
        if (sockets.get() != null) sockets.get().close();
        throw error;
      }
    }

    private void connect() throws IOException {
      var socket = (SSLSocket) SSLSocketFactory.getDefault().createSocket();
      sockets.set(socket);
      var tls = socket.getSSLParameters();
      tls.setEndpointIdentificationAlgorithm("HTTPS"); // Verifies the host name.
      socket.setSSLParameters(tls);
      socket.setSoTimeout(10_000);
      socket.connect(new InetSocketAddress(host, port), 2000);
      call(List.of("AUTH", password));
    }

    private static Object read(DataInputStream in) throws IOException {
      int type = in.readByte();
      var text = new ByteArrayOutputStream();
      for (int next; (next = in.readByte()) != '\n'; ) text.write(next);
      String line = text.toString(UTF_8).strip();
      if (type == '-') throw new IOException(line);
      if (type != '$' && type != '*') return line;
      int length = Integer.parseInt(line);
      if (length < 0) return null;
      if (type == '$') {
        byte[] bytes = new byte[length + 2];
        in.readFully(bytes);
        return Arrays.copyOf(bytes, length);
      }
      var elements = new ArrayList<>();
      while (elements.size() < length) elements.add(read(in));
      return elements;
    }
  }
}

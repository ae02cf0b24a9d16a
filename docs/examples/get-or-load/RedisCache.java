import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Get-or-load on the proxy port, with the JDK alone. If you have a Redis client, replace {@code
 * call} and everything below it with that client's method for raw commands.
 *
 * <pre>{@code
 * // java -Djavax.net.ssl.trustStore=ca.jks
 * var cache = new RedisCache("cache.internal", 7451, token);
 * String user = cache.getOrLoad("user:42", List.of("org:7"), () -> readUser(42));
 * }</pre>
 */
public final class RedisCache {
  private static final System.Logger LOG = System.getLogger("cache");
  private static final String PERMANENT = "(ERR|WRONGTYPE|WRONGPASS|NOAUTH|NOPERM) .*";
  private final String host;
  private final int port;
  private final String password;
  private final ThreadLocal<SSLSocket> sockets = new ThreadLocal<>();

  public RedisCache(String host, int port, String password) {
    this.host = host;
    this.port = port;
    this.password = password;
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
          call(fill);
          break;
        } catch (IOException error) {
          LOG.log(System.Logger.Level.WARNING, "cannot cache " + key + ": " + error);
        }
      }
    }
  }

  private List<?> get(String key) throws IOException, InterruptedException {
    IOException cause = null;
    // The timeout outlasts the lease of a loader that has crashed.
    for (long start = System.nanoTime(); System.nanoTime() - start < 15e9; Thread.sleep(50)) {
      try {
        var reply = (List<?>) call(List.of("HOLDFAST.LOAD", key, "WAIT", "5000"));
        if (!reply.get(0).equals("LOADING")) return reply;
      } catch (IOException error) {
        if (String.valueOf(error.getMessage()).matches(PERMANENT)) throw error;
        cause = error;
      }
    }
    throw new IOException("timed out waiting for " + key, cause);
  }

  /** WAIT blocks a connection, so each thread has its own. It reconnects after a failure. */
  private Object call(List<String> command) throws IOException {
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
      return new String(bytes, 0, length, UTF_8);
    }
    var elements = new ArrayList<>();
    while (elements.size() < length) elements.add(read(in));
    return elements;
  }
}

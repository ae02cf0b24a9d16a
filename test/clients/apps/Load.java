import java.net.URI;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Executors;

/** Drives the Java example; see ../example-apps.ts. */
public final class Load {
  public static void main(String[] args) {
    int port = Integer.parseInt(System.getenv("PROXY_PORT"));
    var client = RedisCache.connect("localhost", port, System.getenv("HOLDFAST_TOKEN"));
    var cache = new RedisCache(client, System.getenv("BOUNDED") != null);
    var threads = Executors.newCachedThreadPool();
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      String call = input.next();
      String key = input.next();
      threads.execute(() -> {
        try {
          String value = cache.getOrLoad(key, List.of(key), () -> load(key));
          System.out.printf("%s %.20s%n", call, value == null ? "none" : value);
        } catch (Exception error) {
          System.out.println(call + " error " + error);
        }
      });
    }
  }

  private static String load(String key) throws Exception {
    try (var body = URI.create(System.getenv("ORIGIN") + key).toURL().openStream()) {
      String value = new String(body.readAllBytes());
      return value.isEmpty() ? null : value;
    }
  }
}

# As varnish.vcl, with the module xkey (varnish-modules): it finds the pages of a tag without a look
# at all others. Say `by: xkey` in purge.yaml.
vcl 4.1;
import std;
import xkey;

backend default {
  .host = "127.0.0.1";
  .port = "3000";
}

# Where `holdfast purge` runs.
acl purgers {
  "127.0.0.1";
}

sub vcl_recv {
  if (req.method == "PURGE" || req.method == "BAN") {
    if (client.ip !~ purgers) {
      return (synth(403));
    }
    if (req.method == "PURGE") {
      return (synth(1200, "removed " + xkey.purge(req.http.xkey-purge)));
    }
    # All pages, when the worker missed something.
    if (std.ban("obj.http.surrogate-key ~ " + req.http.x-ban)) {
      return (synth(1200));
    }
    return (synth(400, std.ban_error()));
  }
}

sub vcl_synth {
  # Tells the worker that the code above has answered, and not another handler.
  if (resp.status == 1200) {
    set resp.status = 200;
    set resp.http.holdfast-purged = "1";
  }
}

sub vcl_backend_response {
  # VCL sees only the first of repeated headers.
  std.collect(beresp.http.surrogate-key, " ");
  set beresp.http.xkey = beresp.http.surrogate-key;
}

sub vcl_deliver {
  # Visitors need not know them.
  unset resp.http.xkey;
  unset resp.http.surrogate-key;
  unset resp.http.cache-tag;
}

# Varnish in front of an application whose pages have the headers of `tagHeaders(…)`.
# `holdfast purge` bans the pages of a tag as soon as it is invalidated.
vcl 4.1;
import std;

backend default {
  .host = "127.0.0.1";
  .port = "3000";
}

# Where `holdfast purge` runs.
acl purgers {
  "127.0.0.1";
}

sub vcl_recv {
  if (req.method == "BAN") {
    if (client.ip !~ purgers) {
      return (synth(403));
    }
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
  # A ban sees only the first of repeated headers.
  std.collect(beresp.http.surrogate-key, " ");
}

sub vcl_deliver {
  # Visitors need not know them.
  unset resp.http.surrogate-key;
  unset resp.http.cache-tag;
}

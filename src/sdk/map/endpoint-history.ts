// Records which cluster each configured endpoint has reported. The client may switch to a recovered
// or recreated cluster, but never to one that ran alongside its own, however long an outage lasts.

type Report = { readonly clusterId: string; readonly wasFollowed: boolean };

export class EndpointHistory {
  readonly #reports = new Map<string, Report>();

  has(endpoint: string): boolean {
    return this.#reports.has(endpoint);
  }

  /** Records what an endpoint has reported while the `followed` cluster was responding. */
  record(endpoint: string, clusterId: string, followed: string): void {
    const wasFollowed = clusterId === followed;
    if (clusterId === "" || (!wasFollowed && this.has(endpoint))) return;
    this.#reports.set(endpoint, { clusterId, wasFollowed });
  }

  /**
   * Whether this cluster has replaced the client's at the endpoint, or there is no evidence to the
   * contrary.
   */
  isSuccessor(endpoint: string, clusterId: string): boolean {
    if (clusterId === "") return false;
    const previous = this.#reports.get(endpoint);
    if (previous !== undefined) return previous.wasFollowed && previous.clusterId !== clusterId;
    return ![...this.#reports.values()].some((report) => report.clusterId === clusterId);
  }
}

/** Replaces a gRPC request that cannot be decoded, so that its handler can return a clear error. */
export class MalformedRequest {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

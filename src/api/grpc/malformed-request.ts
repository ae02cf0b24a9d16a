/** A request that does not decode. It takes the request's place, so that the handler refuses it. */
export class MalformedRequest {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

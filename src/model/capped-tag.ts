// The tag of a value whose lifetime a failed-over client has capped (PROTOCOL §20).

export const cappedTag = "holdfast:capped";

// The name of the query cache's namespace, which both clients and nodes treat specially.

/** The namespace of the results and of the boards. */
export const queriesNamespace = "queries";

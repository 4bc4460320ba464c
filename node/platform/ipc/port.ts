/**
 * The types that all calls between processes and threads share (docs/development/adr/0039-calls-and-shared-code.md).
 *
 * A port is an interface whose methods take one request, or none. Its caller and its handlers are both derived from it.
 */

export type Method<Port> = keyof Port & string;

/** A method without a parameter is called with null. */
export type Request<Signature> = Signature extends (...parameters: infer Parameters) => unknown
  ? Parameters extends []
    ? null
    : Exact<Parameters[0]>
  : never;

/** An empty object type would otherwise accept any value. */
type Exact<Value> = unknown extends Value
  ? Value
  : object extends Required<Value>
    ? Record<string, never>
    : Value;

export type Result<Signature> = Signature extends (...parameters: never) => infer Returned
  ? Awaited<Returned>
  : never;

/** Calls a method by its name. */
export type Call<Port> = <Name extends Method<Port>>(
  method: Name,
  request: Request<Port[Name]>,
) => Promise<Result<Port[Name]>>;

/** The port as its callers see it: every method is asynchronous. */
export type Client<Port> = {
  readonly [Name in keyof Port]: (
    ...request: Request<Port[Name]> extends null ? [] : [request: Request<Port[Name]>]
  ) => Promise<Result<Port[Name]>>;
};

/** The server's side of a port. The object's own properties are the allow list: nothing else can be called. */
export type Handlers<Port> = {
  readonly [Name in keyof Port]: (
    request: Request<Port[Name]>,
  ) => Result<Port[Name]> | Promise<Result<Port[Name]>>;
};

/** Names every method of a port at run time. Any table with one entry per method, such as its schema, qualifies. */
export type Methods<Port> = Readonly<Record<keyof Port, unknown>>;

/**
 * Builds an object whose methods send their own name and request. It is a plain object and not a Proxy, so it can be
 * spread, and is never mistaken for a promise.
 */
export function portClient<Port = never>(
  methods: Methods<NoInfer<Port>>,
  call: (method: Method<Port>, request: never) => Promise<unknown>,
): Client<Port> {
  const names = Object.keys(methods) as Method<Port>[];
  const entries = names.map((name) => [name, (request: unknown = null) => call(name, request as never)]);
  return Object.fromEntries(entries);
}

/** Looks up a name that came over a transport. Inherited properties, such as `constructor`, are never found. */
export function findHandler<Handler = (request: unknown) => unknown>(
  handlers: object,
  method: string,
): Handler | undefined {
  return Object.hasOwn(handlers, method) ? (handlers as Record<string, Handler>)[method] : undefined;
}

/** Calls handlers in this thread by their name. */
export function callHandlers<Port = never>(handlers: Handlers<NoInfer<Port>>): Call<Port> {
  return withOverrides<Port>(rejectUnknownMethod, handlers);
}

/** Handles some methods itself, and passes the others to `call`. If a handler throws, the call rejects. */
export function withOverrides<Port>(
  call: Call<Port>,
  overrides: Partial<Handlers<NoInfer<Port>>>,
): Call<Port> {
  return async (method, request) => {
    const handler = findHandler<(request: unknown) => never>(overrides, method);
    return handler ? handler(request) : call(method, request);
  };
}

export function rejectUnknownMethod(method: string): Promise<never> {
  return Promise.reject(new Error(`unknown request: ${method}`));
}

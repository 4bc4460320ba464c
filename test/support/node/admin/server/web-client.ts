/** The browser's side of the admin API, as far as tests need it: calls, cookie and headers. */
export interface WebResponse {
  readonly status: number;
  readonly data: unknown;
  readonly error: { message: string; data: { code: string; refusal: string | null } } | null;
  readonly headers: Headers;
}

export interface WebClient {
  query(procedure: string, input?: unknown): Promise<WebResponse>;
  mutate(procedure: string, input?: unknown, headers?: Record<string, string>): Promise<WebResponse>;
  signIn(name: string, password: string): Promise<WebResponse>;
  cookie: string;
}

export function webClient(url: string): WebClient {
  const own = { 'x-sealgate-request': 'test' };
  const read = async (response: Response): Promise<WebResponse> => {
    const text = await response.text();
    const body = text.startsWith('{') ? JSON.parse(text) : {};
    return {
      status: response.status,
      data: body.result?.data,
      error: body.error?.data ? body.error : null,
      headers: response.headers,
    };
  };
  const client: WebClient = {
    cookie: '',
    async query(procedure, input) {
      const query = input === undefined ? '' : `?input=${encodeURIComponent(JSON.stringify(input))}`;
      return read(
        await fetch(`${url}/trpc/${procedure}${query}`, { headers: { ...own, cookie: client.cookie } }),
      );
    },
    async mutate(procedure, input, headers = own) {
      const response = await fetch(`${url}/trpc/${procedure}`, {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/json', cookie: client.cookie },
        body: JSON.stringify(input ?? {}),
      });
      return read(response);
    },
    async signIn(name, password) {
      const response = await client.mutate('session.signIn', { name, password });
      const cookie = response.headers.get('set-cookie')?.split(';')[0];
      if (cookie !== undefined) client.cookie = cookie;
      return response;
    },
  };
  return client;
}

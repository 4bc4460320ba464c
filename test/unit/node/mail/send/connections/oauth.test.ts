/** When a route requests an access token, and where it sends it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TLSSocket } from 'node:tls';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { createAccessTokenSource, type OAuthAccount } from '#node/mail/send/connections/access-tokens.ts';
import { authenticate } from '#node/mail/send/connections/authenticate.ts';
import type { Credentials } from '#node/mail/smtp-client/auth.ts';
import type { SmtpSession } from '#node/mail/smtp-client/session.ts';
import { SessionError } from '#node/mail/smtp-client/session-error.ts';
import type { ExchangeRequest } from '#node/platform/fetch/port.ts';

const ACCOUNT = {
  user: 'gateway@example.org',
  oauth: { provider: 'entra', tenant: 'example.org', clientId: '00001111-aaaa-2222-bbbb-3333cccc4444' },
  secret: 'client-secret',
} satisfies OAuthAccount;

/** Tokens are valid for an hour, and numbered like their requests. */
function createProvider() {
  const state = { nowMs: 0, isDown: false, requests: [] as ExchangeRequest[] };
  const getToken = createAccessTokenSource(
    async (request) => {
      const body = { access_token: `token-${state.requests.push(request)}`, expires_in: 3600 };
      if (state.isDown) return { kind: 'timeout', detail: 'no response' };
      return { kind: 'ok', status: 200, headers: {}, bytes: Buffer.from(JSON.stringify(body)) };
    },
    () => state.nowMs,
  );
  return { state, getToken };
}

describe('access tokens', () => {
  it('are shared by all connections, and renewed before they expire', async () => {
    const { state, getToken } = createProvider();
    assert.deepEqual(await Promise.all([getToken(ACCOUNT), getToken(ACCOUNT)]), ['token-1', 'token-1']);
    state.nowMs = 54 * MINUTE_MS;
    assert.equal(await getToken(ACCOUNT), 'token-1');
    state.nowMs = 56 * MINUTE_MS;
    assert.equal(await getToken(ACCOUNT), 'token-2');
  });

  it('are used until they expire while the provider is down, and requests to it are throttled', async () => {
    const { state, getToken } = createProvider();
    await getToken(ACCOUNT);
    state.isDown = true;
    state.nowMs = 56 * MINUTE_MS;
    assert.equal(await getToken(ACCOUNT), 'token-1');
    state.nowMs = 60 * MINUTE_MS;
    await assert.rejects(getToken(ACCOUNT), /no OAuth token: login\.microsoftonline\.com: no response/);
    await assert.rejects(getToken(ACCOUNT), /no response/);
    assert.equal(state.requests.length, 3);
  });

  it('belong to one secret and one application', async () => {
    const { getToken } = createProvider();
    await getToken(ACCOUNT);
    assert.equal(await getToken({ ...ACCOUNT, secret: 'another' }), 'token-2');
    const oauth = { ...ACCOUNT.oauth, tenant: 'example.net' };
    assert.equal(await getToken({ ...ACCOUNT, secret: 'another', oauth }), 'token-3');
  });

  it('can come from a national cloud, and their request follows no redirect', async () => {
    const { state, getToken } = createProvider();
    const cloud = {
      signInUrl: 'https://login.microsoftonline.us/',
      scope: 'https://outlook.office365.us/.default',
    };
    await getToken({ ...ACCOUNT, oauth: { ...ACCOUNT.oauth, ...cloud } });
    const { url, body, redirects } = state.requests[0]!;
    assert.equal(url, 'https://login.microsoftonline.us/example.org/oauth2/v2.0/token');
    assert.equal(new URLSearchParams(String(body)).get('scope'), cloud.scope);
    assert.equal(redirects, 'none');
  });
});

/** `reject` returns the reply to credentials that the server does not accept. */
function createSession(reject: (secret: string) => string | null, isVerified = true) {
  const sent: string[] = [];
  const socket = Object.assign(Object.create(TLSSocket.prototype), {
    authorized: isVerified,
    getProtocol: () => 'TLSv1.3',
    getCipher: () => ({ name: 'TLS_AES_256_GCM_SHA384' }),
  });
  async function logIn(credentials: Credentials): Promise<void> {
    const secret = 'token' in credentials ? credentials.token : credentials.password;
    sent.push(secret);
    const reply = reject(secret);
    if (reply !== null) throw new SessionError('reply', 'authentication failed', reply);
  }
  return { sent, session: { socket, logIn } as SmtpSession };
}

describe('authenticating a route', () => {
  const passwordRoute = {
    user: ACCOUNT.user,
    tls: 'verified',
    passwordFile: null,
    tenant: { password: ACCOUNT.secret },
  } as DestinationSpec;
  const oauthRoute = { ...passwordRoute, oauth: ACCOUNT.oauth };

  it('replaces a rejected token in the same session', async () => {
    const { state, getToken } = createProvider();
    await getToken(ACCOUNT);
    state.nowMs = MINUTE_MS;
    const { sent, session } = createSession((token) => (token === 'token-1' ? '535 5.7.3 no' : null));
    await authenticate(session, oauthRoute, getToken);
    assert.deepEqual(sent, ['token-1', 'token-2']);
  });

  it('requests one replacement, however many servers reject it', async () => {
    const { state, getToken } = createProvider();
    await getToken(ACCOUNT);
    state.nowMs = MINUTE_MS;
    const { sent, session } = createSession(() => '535 5.7.3 no');
    await assert.rejects(authenticate(session, oauthRoute, getToken), { reply: '535 5.7.3 no' });
    await assert.rejects(authenticate(session, oauthRoute, getToken), { reply: '535 5.7.3 no' });
    assert.deepEqual(sent, ['token-1', 'token-2', 'token-2']);
  });

  it('sends no token to a server whose certificate is not verified', async () => {
    const { sent, session } = createSession(() => null, false);
    await assert.rejects(authenticate(session, oauthRoute, createProvider().getToken), /no verified TLS/);
    assert.deepEqual(sent, []);
  });

  it('points to OAuth if the server has turned passwords off', async () => {
    const logInWithReply = (reply: string) =>
      authenticate(createSession(() => reply).session, passwordRoute, createProvider().getToken);
    for (const reply of [
      '550 5.7.30 Basic authentication is not supported',
      '535 5.7.139 Authentication unsuccessful',
    ])
      await assert.rejects(logInWithReply(reply), { reply: new RegExp(`^${reply} .*use OAuth`) });
    await assert.rejects(logInWithReply('535 5.7.8 no'), { reply: '535 5.7.8 no' });
  });
});

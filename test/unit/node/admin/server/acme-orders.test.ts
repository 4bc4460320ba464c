/** Ordering TLS certificates from a CA that is slow or asks for early renewal (RFC 8555 §7.5.1, RFC 9773). */
import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { describe, it } from 'node:test';
import { pino } from 'pino';
import type { AcmeOrderConfig } from '#domain/admin/system/shared-certificates.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  createAcmeOrderer,
  requestedRetryTime,
} from '#node/admin/features/system/server-certificates/order-by-acme.ts';
import {
  certificateId,
  createRenewalAdvice,
} from '#node/admin/features/system/server-certificates/renewal-advice.ts';
import type { ConnectorPorts } from '#node/pki/ca/connectors/connector.ts';

const CA = 'https://ca.example';
/** RFC 9773, appendix A. */
const PEM = new X509Certificate(
  Buffer.from(
    'MIIBQzCB66ADAgECAgUAh2VDITAKBggqhkjOPQQDAjAVMRMwEQYDVQQDEwpFeGFtcGxlIENBMCIYDzAwMDEwMTAxMDAwMDAwWhgPMDAwMTAxMDEwMDAwMDBaMBYxFDASBgNVBAMTC2V4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEeBZu7cbpAYNXZLbbh8rNIzuOoqOOtmxA1v7cRm//AwyMwWxyHz4zfwmBhcSrf47NUAFfqzLQ2PPQxdTXREYEnKMjMCEwHwYDVR0jBBgwFoAUaYhba4dGQEHhs3uEe6CuLN4ByNQwCgYIKoZIzj0EAwIDRwAwRAIge09+S5TZAlw5tgtiVvuERV6cT4mfutXIlwTb+FYN/8oCIClDsqBklhB9KAelFiYt9+6FDj3z4KGVelYM5MdsO3pK',
    'base64',
  ),
).toString();
const CERTIFICATE_ID = 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE';
const orderConfig = {
  id: 'one',
  directory: `${CA}/directory`,
  names: ['example.com'],
  user: null,
} as unknown as AcmeOrderConfig;

type Reply = [status: number, body: object, headers?: Record<string, string[]>];

function createFakeCa(reply: (path: string, payload: string) => Reply) {
  const state = { nowMs: 20_000 * DAY_MS, requestedPaths: [] as string[] };
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' });
  const names = ['newNonce', 'newAccount', 'newOrder', 'renewalInfo'];
  const directory = Object.fromEntries(names.map((name) => [name, `${CA}/${name}`]));
  const exchange = async ({ url, body }: { url: string; body?: Buffer }) => {
    const path = url.slice(CA.length + 1);
    const payload = body ? Buffer.from(JSON.parse(`${body}`).payload, 'base64url').toString() : '';
    const isSetUp = ['directory', 'newNonce', 'newAccount'].includes(path);
    if (!isSetUp) state.requestedPaths.push(path);
    const [status, json, headers = {}] = isSetUp ? [200, directory] : reply(path, payload);
    return { kind: 'ok', status, headers, bytes: Buffer.from(JSON.stringify(json)) };
  };
  const keys = { openToken: async () => Buffer.from(JSON.stringify(key)) };
  const ports = { fetch: { exchange }, keys, nowMs: () => state.nowMs } as unknown as ConnectorPorts;
  return { state, ports: { ...ports, log: pino({ level: 'silent' }) } };
}

describe('renewal information', () => {
  const windowAt = (startMs: number) => ({
    suggestedWindow: { start: new Date(startMs), end: new Date(startMs + HOUR_MS) },
  });

  it('identifies a certificate as the RFC does', () => assert.equal(certificateId(PEM), CERTIFICATE_ID));

  it('is polled after Retry-After, and triggers a renewal at most every 12 hours', async () => {
    let reply: Reply = [200, windowAt(20_060 * DAY_MS), { 'retry-after': ['7200'] }];
    const { state, ports } = createFakeCa(() => reply);
    const isAdvised = createRenewalAdvice(ports);
    const isAdvisedAfter = (hours: number): Promise<boolean> => {
      state.nowMs += hours * HOUR_MS;
      return isAdvised(orderConfig, PEM);
    };
    assert.equal(await isAdvisedAfter(0), false);
    reply = [200, windowAt(19_999 * DAY_MS)];
    assert.equal(await isAdvisedAfter(1), false);
    assert.deepEqual(state.requestedPaths, [`renewalInfo/${CERTIFICATE_ID}`]);
    assert.equal(await isAdvisedAfter(1), true);
    assert.equal(await isAdvisedAfter(11), false);
    assert.equal(await isAdvisedAfter(1), true);
  });

  it('is ignored if it is missing or invalid', async () => {
    const { start, end } = windowAt(0).suggestedWindow;
    const replies: Reply[] = [
      [404, {}],
      [200, { suggestedWindow: { start: end, end: start } }],
    ];
    for (const reply of replies) {
      const { state, ports } = createFakeCa(() => reply);
      const isAdvised = createRenewalAdvice(ports);
      assert.equal(await isAdvised(orderConfig, PEM), false);
      assert.equal(await isAdvised(orderConfig, PEM), false);
      assert.equal(state.requestedPaths.length, 1);
    }
  });
});

describe('an order', () => {
  it('names the certificate that it replaces, and is continued later if the CA is slow', async () => {
    const orders: unknown[] = [];
    let status = 'ready';
    const { state, ports } = createFakeCa((path, payload) => {
      if (path === 'newOrder') orders.push(JSON.parse(payload).replaces);
      if (payload.includes('replaces')) return [409, { type: 'urn:ietf:params:acme:error:alreadyReplaced' }];
      if (path === 'finalize') status = 'processing';
      const order = { status, authorizations: [], finalize: `${CA}/finalize`, error: { detail: 'CAA' } };
      return [200, order, { location: [`${CA}/order`], 'retry-after': ['3600'] }];
    });
    const order = createAcmeOrderer(ports, async () => ({
      add: async () => {},
      problems: () => [],
      close: async () => {},
    }));
    const attempt = () => order(orderConfig, new AbortController().signal, PEM);
    await assert.rejects(attempt(), (error) => requestedRetryTime(error) === state.nowMs + HOUR_MS);
    assert.deepEqual(orders, [CERTIFICATE_ID, undefined]);
    state.requestedPaths.length = 0;
    status = 'invalid';
    await assert.rejects(attempt(), /did not issue a certificate: CAA/);
    assert.deepEqual(state.requestedPaths, ['order']);
  });
});

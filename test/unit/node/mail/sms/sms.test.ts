/** What is sent to an SMS provider, and the limits on it. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { smsSettingsSchema } from '#domain/partners/sms/sms-settings.ts';
import { createSmsSender, mayHaveBeenSent } from '#node/mail/sms/sms.ts';
import type { ExchangeRequest } from '#node/platform/fetch/port.ts';

const to = '+41791234567';
const text = 'a&b="c" {secret}\nü';
const GET = { kind: 'http', url: 'https://sms.example/?to={number}&text={text}&key={secret}' };

function setUp(t: TestContext, settings: object, response: object = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-sms-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const requests: ExchangeRequest[] = [];
  const records: object[] = [];
  const clock = { nowMs: 0 };
  const ports = {
    journal: { write: (record: object) => records.push(record) },
    models: { sms: { configuration: { settings: smsSettingsSchema.parse(settings), secret: 'token' } } },
    keys: { openToken: async () => Buffer.from('k$&y') },
    fetch: {
      async exchange(request: ExchangeRequest) {
        requests.push(request);
        return { kind: 'ok', status: 200, bytes: Buffer.from('sent'), ...response };
      },
    },
    layout: { smsUsage: join(folder, 'usage') },
    nowMs: () => clock.nowMs,
    log: { warn: () => {} },
  };
  return { requests, records, clock, start: () => createSmsSender(ports as never) };
}

it('escapes each value for its place in the request', async (t) => {
  const captureRequest = async (provider: object): Promise<ExchangeRequest> => {
    const { requests, start } = setUp(t, { provider });
    assert.deepEqual(await start().sendSms({ to, text }), { kind: 'sent' });
    return requests[0]!;
  };
  const get = await captureRequest(GET);
  assert.deepEqual(Object.fromEntries(new URL(get.url).searchParams), { to, text, key: 'k$&y' });
  assert.equal(get.redirects, 'none');
  const post = { kind: 'http', url: 'https://sms.example/' };
  const json = await captureRequest({
    ...post,
    request: 'json',
    body: '{"to":{digits},"text":"{text}"}',
    headers: ['X-Key: {secret}'],
  });
  assert.deepEqual(JSON.parse(String(json.body)), { to: 41791234567, text });
  assert.deepEqual(json.headers, { 'content-type': 'application/json', 'x-key': 'k$&y' });
  const form = await captureRequest({
    ...post,
    request: 'form',
    body: 'To={number}&Body={text}',
    user: 'firm',
  });
  assert.deepEqual(Object.fromEntries(new URLSearchParams(String(form.body))), { To: to, Body: text });
  assert.equal(form.headers.authorization, `Basic ${btoa('firm:k$&y')}`);
});

it('reports the cause of a failure without quoting the request or the response body', async (t) => {
  const cases: [settings: object, response: object, detail: string][] = [
    [{ provider: GET }, { status: 302 }, 'HTTP status 302'],
    [{ provider: { ...GET, successText: 'OK' } }, {}, 'the response does not contain "OK"'],
    [
      { provider: GET },
      { kind: 'failed', detail: 'https://sms.example/?key=k is down' },
      'https://sms.example is down',
    ],
    [
      { provider: GET },
      { kind: 'refused', detail: 'address 10.0.0.1' },
      'not allowed: address 10.0.0.1; a provider on a private network must be listed in fetch.allowPrivate',
    ],
    [{ provider: GET, countries: ['49'] }, {}, 'the country code +41 is not allowed'],
  ];
  for (const [settings, response, detail] of cases)
    assert.deepEqual(await setUp(t, settings, response).start().sendSms({ to, text }), {
      kind: 'failed',
      detail,
    });
});

it('without successText, counts only a recognised confirmation as sent', async (t) => {
  const responses = [
    ['sent', 202, '0: Accepted for delivery'],
    ['sent', 201, '{"status":"queued","error_code":null,"body":"error"}'],
    ['sent', 200, 'OK'],
    ['sent', 200, '{"message-count":"1","messages":[{"status":"0"}]}'],
    ['failed', 200, '{"message-count":"2","messages":[{"status":"0"},{"status":"9"}]}'],
    ['failed', 200, '{"status":"SUCCESS","data":{"messages":[{"status":"INSUFFICIENT_CREDIT"}]}}'],
    ['failed', 202, '{"messages":[{"error":"no credit"}]}'],
    ['failed', 200, '{"status":0}'],
    ['failed', 200, 'ERR: 301, No credit left'],
    ['failed', 200, 'success=0'],
    ['failed', 200, '500'],
    ['failed', 200, 'Sent: 0'],
    ['failed', 201, '{"Recipients":[{"status":"InsufficientBalance"}]}'],
    ['sent', 200, '{"messages":[{"status":{"groupId":1,"groupName":"PENDING"}}]}'],
    ['failed', 200, '{"messages":[{"status":{"groupId":5,"groupName":"REJECTED"}}]}'],
    ['sent', 200, '{"StatusCode":"1","StatusInfo":"OK"}'],
    ['failed', 200, '{"StatusCode":"5","StatusInfo":"Not enough credits"}'],
    ['sent', 200, '{"success":"100","total_price":0.075,"messages":[{"success":true,"error":null}]}'],
    ['failed', 200, '{"success":"500","total_price":0}'],
    ['failed', 200, '<html>Sign in'],
    ['sent', 201, '{"Recipients":[{"statusCode":101,"status":"Success"}]}'],
    ['sent', 202, '{"id":"7","status":"scheduled"}'],
    ['failed', 201, '{"Recipients":[{"status":"RiskHold"}]}'],
    ['failed', 201, '{"SMSMessageData":{"Message":"InvalidSenderId","Recipients":[]}}'],
    ['failed', 202, '{"value":[{"successful":false}]}'],
    ['failed', 202, '{"errorMessage":"Invalid number"}'],
    ['failed', 202, '{"messages":[{"accepted":false}]}'],
    ['failed', 202, 'Insufficient credit'],
    ['failed', 201, '<response><status>failed</status></response>'],
    ['failed', 201, '[{"status":{"type":"FAILED"}}]'],
    ['sent', 201, '[{"status":{"type":"ACCEPTED"}}]'],
    ['sent', 201, '{"status":"queued","error_message":null}'],
    ['sent', 201, '<Message><Status>queued</Status><ErrorCode/></Message>'],
    ['sent', 202, '3: Queued for later delivery'],
    ['failed', 200, 'Sent to 0/1'],
    ['failed', 200, 'OK 0 messages sent'],
  ] as const;
  for (const [kind, status, body] of responses) {
    const sms = setUp(t, { provider: GET }, { status, bytes: Buffer.from(body) }).start();
    const result = await sms.sendSms({ to, text });
    assert.equal(result.kind, kind, body);
    assert.ok(mayHaveBeenSent(result), 'a sign-in code stays valid');
  }
});

it('enforces the hourly limit per number, even for concurrent messages', async (t) => {
  const { clock, start } = setUp(t, { provider: GET, perNumberPerHour: 2 });
  const sms = start();
  const results = await Promise.all(
    [to, to, to, '+41780000000'].map((number) => sms.sendSms({ to: number, text })),
  );
  assert.deepEqual(
    results.map(({ kind }) => kind),
    ['sent', 'sent', 'limited', 'sent'],
  );
  clock.nowMs = HOUR_MS;
  assert.equal((await sms.sendSms({ to, text })).kind, 'sent');
});

it("traces a code with the provider's response, but without the number or the text", async (t) => {
  const traceFields = {
    purpose: 'code',
    sender: 'anna@example.org',
    recipient: 'mia@client.example',
  } as const;
  const results = [];
  for (const status of [200, 500]) {
    const { records, start } = setUp(t, { provider: GET, perNumberPerHour: 1 }, { status });
    const sms = start();
    for (let i = 0; i < 2; i++) await sms.sendSms({ to, text: '12345678 is your code', traceFields });
    assert.doesNotMatch(JSON.stringify(records), /791234567|your code/);
    results.push(
      ...records.map((record) => Object.values((record as { result: object }).result).join(' | ')),
    );
  }
  const limited = 'bounced | sms.example | not sent: the hourly SMS limit for this number has been reached';
  assert.deepEqual(results, [
    'delivered | sms.example | accepted by the SMS provider',
    limited,
    'bounced | sms.example | HTTP status 500',
    limited,
  ]);
});

it('keeps the daily limit across a restart, until the next day', async (t) => {
  const { requests, clock, start } = setUp(t, { provider: GET, perDay: 1 });
  await start().sendSms({ to, text });
  assert.equal((await start().sendSms({ to, text })).kind, 'limited');
  assert.equal(requests.length, 1);
  clock.nowMs = DAY_MS;
  assert.equal((await start().sendSms({ to, text })).kind, 'sent');
});

/** Errors in the body of a 2xx response, as the password messenger's client sees them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postToMessenger } from '#node/partners/pdf-passwords/messenger.ts';

async function resultFor(body: string): Promise<string> {
  const ports = {
    fetch: { post: async () => ({ kind: 'ok', bytes: Buffer.from(body) }) },
    keys: { signMessengerRequest: async () => ({ signature: new Uint8Array() }) },
  };
  const order = {
    order: '1',
    sender: 'a@x.example',
    recipient: 'b@y.example',
    password: 'p',
    language: 'en',
  } as const;
  return (await postToMessenger(ports as never, 'https://messenger.example/', order, 0)).kind;
}

it('fails for a web page or a reported error', async () => {
  const bodies = [
    '\n<!DOCTYPE html>',
    '{"ok":false}',
    '{"errcode":93000}',
    '{"status":"error"}',
    'ERROR 7',
    'Delivery failed with error 429',
  ];
  for (const body of bodies) assert.equal(await resultFor(body), 'failed', body);
});

it('accepts the usual acknowledgements', async () => {
  const bodies = [
    '',
    'ok',
    '1',
    'error=0',
    '{"errcode":0}',
    '{"errors":[],"error":null}',
    '{"echo":{"error":"x"}}',
  ];
  for (const body of bodies) assert.equal(await resultFor(body), 'done', body);
});

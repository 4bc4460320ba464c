/** What a gateway accepts from a webmail server in a visitor's name. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { ContactPorts } from '#node/mail/protect/partners/contact/contact-ports.ts';
import { importVisitorMessage } from '#node/mail/protect/partners/contact/import-visitor-message.ts';
import { sealVisitorToken } from '#node/mail/protect/partners/contact/visitor-tokens.ts';

const id = '01JD8Z3V4YQ6T5N2K7M9P0R1S2';
const parties = { from: 'mia@client.example', to: 'office@example.org', expiresAtMs: 2000 };
const permit = {
  kind: 'permit',
  ...parties,
  id,
  sizeBytes: 100,
  place: 'contact-page',
  name: 'Reception',
  language: 'en',
  peer: '192.0.2.1',
} as const;

const sealed: Uint8Array[] = [];
const keys: ContactPorts['keys'] = {
  sealToken: async ({ data }) => String(sealed.push(data) - 1),
  openToken: async ({ token }) =>
    sealed[Number(token)] ?? Promise.reject(Object.assign(new Error('forged'), { code: 'malformed' })),
};
const ports = {
  keys,
  nowMs: () => 1000,
  models: { users: { findDomain: () => ({}) } },
} as unknown as ContactPorts;

/** Rejects with the envelope if the message gets as far as the spool. */
const importWith = (
  token: string,
  text = 'From: <mia@client.example>\r\nTo: <ceo@example.org>\r\n\r\nHello',
) =>
  importVisitorMessage(
    ports,
    id,
    { header: { v: 1, permit: token }, octets: toOctets(Buffer.from(text)) },
    (mail) => Promise.reject(new Error(`spooled from ${mail.author} to ${mail.recipients}`)),
  );

describe("a visitor's message", () => {
  it('goes to the recipient in its permit, whatever its header says', async () => {
    const token = await sealVisitorToken(ports, permit);
    await assert.rejects(importWith(token), /spooled from mia@client.example to office@example.org$/);
  });

  it('is refused without a permit for exactly this message', async () => {
    const invalidPermits = {
      'a ticket': { kind: 'ticket', ...parties },
      'another message': { ...permit, id: id.replace('S2', 'S3') },
      'a smaller message': { ...permit, sizeBytes: 10 },
      expired: { ...permit, expiresAtMs: 1000 },
    } as const;
    for (const [name, invalid] of Object.entries(invalidPermits))
      await assert.rejects(importWith(await sealVisitorToken(ports, invalid)), /no valid permit/, name);
    await assert.rejects(importWith('forged'), /no valid permit/);
  });

  it('is refused if it claims another author', async () => {
    const token = await sealVisitorToken(ports, permit);
    await assert.rejects(importWith(token, 'From: <judge@court.example>\r\n\r\nHello'), /not the visitor/);
  });
});

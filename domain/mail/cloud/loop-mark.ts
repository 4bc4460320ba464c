/**
 * The loop mark on a message that the gateway returns to a cloud mail server. If the message comes back, the mark
 * proves that it has already been processed. The secret token next to it is for the cloud's rules; the mark is for the
 * gateway, and only the gateway can create one.
 *
 * A mark is valid for one message, one server and one direction, so a message that A's mailbox forwards to B is
 * processed again. It covers only fields that mail servers do not modify.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CloudDestination } from './cloud-routes.ts';

const VALID_MS = 10 * DAY_MS; // Twice the usual retry period of mail servers.
const MAC_CHARACTERS = 27; // 160 bits.

/** An HMAC with a cluster key. */
type Mac = (data: Uint8Array) => Promise<Uint8Array>;

export async function createLoopMark(
  destination: CloudDestination,
  header: Header,
  atMs: number,
  mac: Mac,
): Promise<string> {
  const timestamp = atMs.toString(36);
  return `v1.${timestamp}.${await computeMac(destination, header, timestamp, mac)}`;
}

export async function isValidLoopMark(
  loopMark: string | undefined,
  destination: CloudDestination,
  header: Header,
  nowMs: number,
  mac: Mac,
): Promise<boolean> {
  const [, timestamp = '', receivedMac] = /^v1\.([0-9a-z]{1,12})\.([\w-]+)$/.exec(loopMark ?? '') ?? [];
  if (receivedMac === undefined || Math.abs(nowMs - Number.parseInt(timestamp, 36)) > VALID_MS) return false;
  return receivedMac === (await computeMac(destination, header, timestamp, mac));
}

async function computeMac(
  destination: CloudDestination,
  header: Header,
  timestamp: string,
  mac: Mac,
): Promise<string> {
  const from = parseFrom(header.fields);
  const author = from.ok ? addressKey(from.address.text) : '';
  const parts = ['cloud mark', destination, timestamp, firstValue(header, 'message-id') ?? '', author];
  const result = await mac(Buffer.from(JSON.stringify(parts)));
  return Buffer.from(result).toString('base64url').slice(0, MAC_CHARACTERS);
}

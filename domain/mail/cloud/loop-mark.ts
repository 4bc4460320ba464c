/**
 * The mark of mail that the gateway gives back to a mail server in a cloud: should it come round again, it has been through the
 * rules. A secret word stands beside it, for the rules in the cloud; the mark is for the gateway, and only it can write one.
 *
 * It holds for one mail, one server and one direction: what A's mailbox sends on to B is a pass of its own. Only what mail
 * servers leave alone is in it.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CloudPlace } from './cloud-routes.ts';

const VALID_MS = 10 * DAY_MS; // Twice what mail servers try.
const MAC_CHARACTERS = 27; // 160 bits.

/** HMAC under a key of the cluster. */
type Mac = (data: Uint8Array) => Promise<Uint8Array>;

export async function makeMark(place: CloudPlace, header: Header, atMs: number, mac: Mac): Promise<string> {
  const at = atMs.toString(36);
  return `v1.${at}.${await macOf(place, header, at, mac)}`;
}

export async function isMark(
  mark: string | undefined,
  place: CloudPlace,
  header: Header,
  nowMs: number,
  mac: Mac,
): Promise<boolean> {
  const [, at = '', given] = /^v1\.([0-9a-z]{1,12})\.([\w-]+)$/.exec(mark ?? '') ?? [];
  if (given === undefined || Math.abs(nowMs - Number.parseInt(at, 36)) > VALID_MS) return false;
  return given === (await macOf(place, header, at, mac));
}

async function macOf(place: CloudPlace, header: Header, at: string, mac: Mac): Promise<string> {
  const from = parseFrom(header.fields);
  const author = from.ok ? addressKey(from.address.text) : '';
  const parts = ['cloud mark', place, at, firstValue(header, 'message-id') ?? '', author];
  const result = await mac(Buffer.from(JSON.stringify(parts)));
  return Buffer.from(result).toString('base64url').slice(0, MAC_CHARACTERS);
}

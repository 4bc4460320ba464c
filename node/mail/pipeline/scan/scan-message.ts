/** Scans one version of a message with one scanner of each configured type. */

import type { Octets } from '#domain/formats/mime/octets.ts';
import type { ScanResult } from '#domain/policy/scan-result.ts';
import { type Scanner, scannerName, scannerSizeLimit } from '#node/platform/config/scan-settings.ts';
import type { ScanClient } from '#node/platform/fetch/scanners/client.ts';
import { SCAN_PENDING, type ScanEnvelope, type ScanResponse } from '#node/platform/fetch/scanners/port.ts';
import { splitBatch } from './file-batches.ts';
import type { ScanItems } from './scan-items.ts';

/** Defers the message (node/mail/workers/fault.ts). */
export class ScanPendingError extends Error {
  readonly code = 'unavailable';
  constructor(cause: string) {
    super(`${SCAN_PENDING}: ${cause}`);
  }
}

interface ScanPorts {
  readonly scanners: readonly Scanner[];
  readonly client: Pick<ScanClient, 'scan'>;
  readonly signal?: AbortSignal;
}

/** A scanner's response to one of the messages in `ScanItems`. */
interface Scan {
  readonly message: Octets;
  readonly response: ScanResponse;
}

/** Throws `ScanPendingError` if a type of scanner gives no result, unless another has found a virus. */
export async function scanMessage(
  { messages, unscannable }: ScanItems,
  envelope: ScanEnvelope | undefined,
  { scanners, ...ports }: ScanPorts,
): Promise<ScanResult> {
  if (scanners.length === 0) throw new ScanPendingError('no scanner is configured');
  let result: ScanResult = unscannable ? { scanners: [], unscannable } : { scanners: [] };
  let failure: string | null = null;
  const scans: Scan[] = [];
  for (const sameTypeScanners of Map.groupBy(scanners, ({ type }) => type).values())
    for (const message of messages) {
      // The batches of files have no header, so their spam score means nothing, and must not cause greylisting.
      const isOriginal = message === messages[0];
      const { name, response } = await scanWithFallback(
        sameTypeScanners,
        message,
        isOriginal ? envelope : undefined,
        ports,
      );
      if (response.kind === 'failed') {
        failure ??= `${name}: ${response.detail}`;
        break;
      }
      scans.push({ message, response });
      result = withResponse(result, name, response, isOriginal);
      if (response.kind === 'infected') return { ...result, virus: response.virus };
    }
  if (failure !== null) throw new ScanPendingError(failure);
  if (result.unscannable) return result;
  if (wasAnySkipped(messages, scans)) return { ...result, unscannable: 'skipped' };
  return scans.some(isDefinitelyClean) ? result : { ...result, isUnsure: true };
}

function withResponse(
  earlier: ScanResult,
  name: string,
  response: ScanResponse,
  isOriginal: boolean,
): ScanResult {
  const others = earlier.scanners.filter((other) => other !== name);
  let result: ScanResult = { ...earlier, scanners: name ? [...others, name] : others };
  if (response.kind === 'unscannable') result = { ...result, unscannable: response.cause };
  return response.isSpam && isOriginal ? { ...result, isSpam: true } : result;
}

/** Whether some message was not checked for viruses. False if only spam filters responded. */
function wasAnySkipped(messages: readonly Octets[], scans: readonly Scan[]): boolean {
  if (scans.every(({ response }) => 'isSpamFilter' in response)) return false;
  const checked = new Set(
    scans
      .filter(({ response }) => response.kind === 'clean' && !response.isUnchecked)
      .map(({ message }) => message),
  );
  return messages.some((message) => !checked.has(message));
}

const isDefinitelyClean = ({ response }: Scan): boolean => response.kind === 'clean' && !response.isUnsure;

/** The name is empty if the message is too large for every scanner. */
async function scanWithFallback(
  sameTypeScanners: readonly Scanner[],
  message: Octets,
  envelope: ScanEnvelope | undefined,
  ports: Omit<ScanPorts, 'scanners'>,
): Promise<{ name: string; response: ScanResponse }> {
  let firstFailure: { name: string; response: ScanResponse } | null = null;
  for (const scanner of sameTypeScanners.filter(
    (candidate) => message.sizeBytes <= scannerSizeLimit(candidate),
  )) {
    const name = scannerName(scanner);
    const response = await scanWith(name, message, envelope, ports);
    if (response.kind !== 'failed') return { name, response };
    firstFailure ??= { name, response };
  }
  return firstFailure ?? { name: '', response: { kind: 'unscannable', cause: 'too-large' } };
}

/** Splits a batch recursively while an unscannable file may mask a virus in another. */
async function scanWith(
  name: string,
  message: Octets,
  envelope: ScanEnvelope | undefined,
  ports: Omit<ScanPorts, 'scanners'>,
): Promise<ScanResponse> {
  const response = await ports.client.scan(name, message, envelope, ports.signal);
  if (response.kind !== 'unscannable' || !response.mayHideVirus) return response;
  for (const half of splitBatch(message)) {
    const partial = await scanWith(name, half, undefined, ports);
    if (partial.kind === 'infected' || partial.kind === 'failed') return partial;
  }
  return response;
}

/** Exports the CRLs of the gateway's CAs, for publication at their distribution points. Loaded on demand: it needs the ASN.1 libraries. */

import { statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { caCertificateUrl, latestCrl, type OwnCa, readCa, readIssuingCas } from '#node/pki/ca/own-ca.ts';
import type { CommandContext } from '../core/command.ts';
import { withLedger } from '../core/ledger.ts';
import { formatTime, table } from '../core/output.ts';

export async function exportCrls(context: CommandContext, out: string): Promise<void> {
  const isDirectory = statSync(out, { throwIfNoEntry: false })?.isDirectory() === true;
  const authorities = await withLedger(context, async (ledger) => {
    const ids = isDirectory ? (await readIssuingCas({ ledger })).state.known : [ROOT_CA_ID];
    return (await Promise.all(ids.map((id) => readCa({ ledger }, id)))).filter((ca) => ca !== null);
  });
  const [first] = authorities;
  if (!first) throw new CommandFailed('The gateway has no CA.');
  if (isDirectory) writeAllCrls(context, authorities, out);
  else writeCrl(context, first, out);
}

function writeCrl({ print }: CommandContext, { state, facts }: OwnCa, out: string): void {
  if (!state.crl) throw new CommandFailed('No CRL has been issued yet.');
  writeFileSync(out, latestCrl(state) ?? new Uint8Array());
  const { number, nextUpdate } = state.crl;
  print(
    { out, number, nextUpdateMs: nextUpdate, url: facts.crlUrl },
    `number ${number}, valid until ${formatTime(nextUpdate)}, written to ${out}`,
    `its distribution point is ${facts.crlUrl}`,
  );
}

/** Each file gets the name that it has in its URL. */
function writeAllCrls({ print }: CommandContext, authorities: readonly OwnCa[], directory: string): void {
  const written: { file: string; url: string; untilMs: number }[] = [];
  const write = (url: string, der: Uint8Array, untilMs: number): void => {
    const file = join(directory, basename(new URL(url).pathname));
    writeFileSync(file, der);
    written.push({ file, url, untilMs });
  };
  for (const { facts, state } of authorities) {
    const crl = latestCrl(state);
    if (crl && state.crl) write(facts.crlUrl, crl, state.crl.nextUpdate);
    write(caCertificateUrl(facts.crlUrl), fromBase64Url(facts.der), facts.notAfter);
  }
  print(
    written,
    table(written, {
      file: (row) => row.file,
      'URL in certificates': (row) => row.url,
      'valid until': (row) => formatTime(row.untilMs),
    }),
  );
}

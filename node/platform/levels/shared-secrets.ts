/** Gives this process the CAs and passwords that `web` installs for the cluster. A change needs no restart. */
import type { Layout } from '#node/platform/config/layout.ts';
import { choosePasswordFile, mayExist } from '#node/platform/config/stored-secrets.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

type CaFile = 'sendCas' | 'fetchCas';

const NO_CAS: readonly string[] = [];

let followed: ({ readonly layout: Layout } & Record<CaFile, () => readonly string[] | null>) | null = null;

export function followSharedSecrets(layout: Layout, log: Pick<Log, 'error'>): void {
  const watchCas = (path: string) => watchPublishedFile(path, (pem) => (pem === '' ? NO_CAS : [pem]), log);
  followed = { layout, sendCas: watchCas(layout.sendCas), fetchCas: watchCas(layout.fetchCas) };
}

/** PEM, for a gateway without its own `tlsCaFile`. Returns the same array until the CAs change. */
export const sharedCas = (file: CaFile): readonly string[] => followed?.[file]() ?? NO_CAS;

/** The file with a password: this gateway's own, or else the stored one. If neither exists, returns `ownFile`. */
export function findPasswordFile(
  ownFile: string | undefined,
  getStoredFile: (layout: Layout) => string,
): string | undefined {
  const file = followed && choosePasswordFile(ownFile, getStoredFile(followed.layout));
  return file !== null && mayExist(file) ? file : ownFile;
}

/**
 * This gateway's version of each shared secret: the file that `sealgate.yaml` names, or else the stored one. A secret's
 * name is the path of its stored file, relative to the data folder.
 *
 * A record of the versions tells a changed file from one that is merely out of date. No method awaits anything, so none
 * can overwrite a password that an operator enters meanwhile.
 */
import { hash } from 'node:crypto';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { listSecretUses, readSecret, readUsableSecret } from './list-secrets.ts';
import { isMember } from './plan-change.ts';
import type { SecretVersion } from './secret-vault.ts';

const recordSchema = z.object({
  clusterId: z.string(),
  versions: z.record(
    z.string(),
    z.object({
      digest: z.string(),
      changedAtMs: z.number(),
      isOwn: z.boolean(),
      supersededDigest: z.string().optional(),
    }),
  ),
});

const PASSWORD_FILE_NAME = /^[0-9a-f]{64}$/;
/** The content of a CA file that is no longer shared. */
const WITHDRAWN = Buffer.alloc(0);

export interface LocalSecret extends SecretVersion {
  /** It comes from a file that `sealgate.yaml` names. */
  readonly isOwn: boolean;
  /** The digest of the stored file at the time when the file named in `sealgate.yaml` last changed. */
  readonly supersededDigest?: string | undefined;
}

const toRecordedVersion = ({ content, changedAtMs, isOwn, supersededDigest }: LocalSecret) => ({
  digest: hash('sha256', content),
  changedAtMs,
  isOwn,
  ...(supersededDigest !== undefined && { supersededDigest }),
});

type Versions = z.infer<typeof recordSchema>['versions'];

export class LocalSecrets {
  readonly #settings: Settings;
  readonly #layout: Layout;
  readonly #clusterId: string;
  readonly #passwordFolders: readonly string[];
  readonly #caFiles: readonly string[];
  #versions: Versions;

  constructor(settings: Settings, layout: Layout, clusterId: string) {
    this.#settings = settings;
    this.#layout = layout;
    this.#clusterId = clusterId;
    this.#passwordFolders = [layout.routePasswords, layout.proxyPasswords, layout.scannerPasswords];
    this.#caFiles = [layout.sendCas, layout.fetchCas];
    const saved = readJsonFile(layout.secretVersions, recordSchema);
    this.#versions = saved?.versions ?? {};
    if (saved?.clusterId !== clusterId) this.#startRecord({ hasEarlierRecord: Boolean(saved) });
  }

  names(): string[] {
    return [
      ...this.#listStoredNames(),
      ...this.#listOwnFiles().map(({ storedFile }) => this.#toName(storedFile)),
      ...Object.keys(this.#versions),
    ];
  }

  isKnownName(name: string): boolean {
    const path = this.#toPath(name);
    const folder = dirname(path);
    return (
      this.#caFiles.includes(path) ||
      (this.#passwordFolders.includes(folder) && PASSWORD_FILE_NAME.test(relative(folder, path)))
    );
  }

  /** Returns null if this gateway has no version. */
  read(name: string): LocalSecret | null {
    const path = this.#toPath(name);
    const isCaFile = this.#caFiles.includes(path);
    const own = this.#findOwnFile(name);
    const ownContent = own && readUsableSecret(own.kind, own.ownFile);
    if (own && ownContent)
      return this.#readVersion(name, { file: own.ownFile, content: ownContent, isOwn: true });
    const known = this.#versions[name];
    // The withdrawal supersedes the version that this gateway had shared, and no later one.
    if (!own && known?.isOwn && isCaFile)
      this.#store(name, { content: WITHDRAWN, changedAtMs: known.changedAtMs + 1 });
    // A CA file that cannot be read now must still be withdrawn when its setting is removed.
    if (own?.kind === 'cas') return known?.isOwn ? { ...known, content: WITHDRAWN, changedAtMs: 0 } : null;
    // An empty CA file is a withdrawal, but an empty password is damage.
    const content = isCaFile ? readSecret('password', path) : readUsableSecret('password', path);
    if (content === null) return null;
    // Only a file that `sealgate.yaml` names can add a CA. Any other change of the stored file is undone.
    if (isCaFile && this.#versions[name]?.digest !== hash('sha256', content)) return null;
    return this.#readVersion(name, { file: path, content, isOwn: false });
  }

  /** Takes over a version from the vault. A file that `sealgate.yaml` names is never changed. */
  adopt(name: string, local: LocalSecret | null, shared: SecretVersion, beforeChange: () => void): void {
    if (local?.content.equals(shared.content))
      this.#record(name, { ...local, changedAtMs: shared.changedAtMs });
    else if (!local?.isOwn) {
      beforeChange();
      this.#store(name, shared);
    }
  }

  /** Not cached, because the routes can change while this process runs. */
  #listOwnFiles() {
    return listSecretUses(this.#settings).flatMap(({ ownFile, ...use }) =>
      ownFile === undefined ? [] : [{ ...use, ownFile }],
    );
  }

  #toPath(name: string): string {
    return join(this.#layout.root, name);
  }

  #save(next: Versions): void {
    writeDurable(this.#layout.secretVersions, JSON.stringify({ clusterId: this.#clusterId, versions: next }));
    this.#versions = next;
  }

  #record(name: string, secret: LocalSecret): void {
    const version = toRecordedVersion(secret);
    if (!isDeepStrictEqual(this.#versions[name], version)) this.#save({ ...this.#versions, [name]: version });
  }

  #listStoredNames(): string[] {
    const passwordFiles = this.#passwordFolders
      .filter((folder) => existsSync(folder))
      .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
    return [...passwordFiles, ...this.#caFiles.filter((file) => existsSync(file))]
      .map((path) => this.#toName(path))
      .filter((name) => this.isKnownName(name));
  }

  #toName(path: string): string {
    return relative(this.#layout.root, path);
  }

  #createVersion(
    name: string,
    { content, changedAtMs, isOwn }: Omit<LocalSecret, 'supersededDigest'>,
  ): LocalSecret {
    const stored = isOwn ? readSecret('password', this.#toPath(name)) : null;
    return { content, changedAtMs, isOwn, supersededDigest: stored ? hash('sha256', stored) : undefined };
  }

  #readVersion(
    name: string,
    { file, content, isOwn }: { file: string; content: Buffer; isOwn: boolean },
  ): LocalSecret {
    const digest = hash('sha256', content);
    const known = this.#versions[name]?.isOwn === isOwn ? this.#versions[name] : undefined;
    if (known?.digest === digest) return { ...known, content };
    // The file may have changed long ago, while the gateway was down.
    const modifiedAtMs = Math.min(Date.now(), Math.round(statSync(file).mtimeMs));
    // The stored password that an own file had superseded is not a change when that file goes missing.
    const isSuperseded = !isOwn && this.#versions[name]?.supersededDigest === digest;
    const changedAtMs = isSuperseded ? 0 : Math.max(modifiedAtMs, known ? known.changedAtMs + 1 : 0);
    const version = this.#createVersion(name, { content, changedAtMs, isOwn });
    this.#record(name, version);
    return version;
  }

  #store(name: string, version: SecretVersion): void {
    writeDurable(this.#toPath(name), version.content);
    this.#record(name, { ...version, isOwn: false });
  }

  #findOwnFile(name: string) {
    // A standalone gateway keeps its own files to itself.
    return isMember(this.#settings)
      ? this.#listOwnFiles().find(({ storedFile }) => storedFile === this.#toPath(name))
      : undefined;
  }

  /** Dates a joining gateway's secrets at time 0, so that they only fill gaps: its files may be new although their contents are old. */
  #startRecord({ hasEarlierRecord }: { hasEarlierRecord: boolean }): void {
    const initial: Versions = {};
    const add = (name: string, content: Buffer | null, { isOwn }: { isOwn: boolean }): void => {
      if (content)
        initial[name] = toRecordedVersion(this.#createVersion(name, { content, changedAtMs: 0, isOwn }));
    };
    // If an earlier record exists, the stored files are from another cluster, whose CAs are not trusted here.
    for (const name of hasEarlierRecord ? this.#listStoredNames() : []) {
      if (this.#caFiles.includes(this.#toPath(name))) writeDurable(this.#toPath(name), WITHDRAWN);
      add(name, readSecret('password', this.#toPath(name)), { isOwn: false });
    }
    for (const name of this.#listOwnFiles().map(({ storedFile }) => this.#toName(storedFile))) {
      const own = this.#findOwnFile(name);
      if (own) add(name, readSecret(own.kind, own.ownFile), { isOwn: true });
    }
    this.#save(initial);
  }
}

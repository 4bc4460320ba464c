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

export type LocalSecrets = ReturnType<typeof openLocalSecrets>;

export function openLocalSecrets(settings: Settings, layout: Layout, clusterId: string) {
  const passwordFolders = [layout.routePasswords, layout.proxyPasswords, layout.scannerPasswords];
  const caFiles = [layout.sendCas, layout.fetchCas];
  // The routes can change while this process runs.
  const listOwnFiles = () =>
    listSecretUses(settings).flatMap(({ ownFile, ...use }) =>
      ownFile === undefined ? [] : [{ ...use, ownFile }],
    );
  const toPath = (name: string): string => join(layout.root, name);
  const saved = readJsonFile(layout.secretVersions, recordSchema);
  let versions = saved?.versions ?? {};

  function save(next: typeof versions): void {
    writeDurable(layout.secretVersions, JSON.stringify({ clusterId, versions: next }));
    versions = next;
  }

  function record(name: string, secret: LocalSecret): void {
    const version = toRecordedVersion(secret);
    if (!isDeepStrictEqual(versions[name], version)) save({ ...versions, [name]: version });
  }

  function listStoredNames(): string[] {
    const passwordFiles = passwordFolders
      .filter((folder) => existsSync(folder))
      .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
    return [...passwordFiles, ...caFiles.filter((file) => existsSync(file))].map(toName).filter(isKnownName);
  }

  function toName(path: string): string {
    return relative(layout.root, path);
  }

  function isKnownName(name: string): boolean {
    const path = toPath(name);
    const folder = dirname(path);
    return (
      caFiles.includes(path) ||
      (passwordFolders.includes(folder) && PASSWORD_FILE_NAME.test(relative(folder, path)))
    );
  }

  function createVersion(name: string, content: Buffer, changedAtMs: number, isOwn: boolean): LocalSecret {
    const stored = isOwn ? readSecret('password', toPath(name)) : null;
    return { content, changedAtMs, isOwn, supersededDigest: stored ? hash('sha256', stored) : undefined };
  }

  function readVersion(name: string, file: string, content: Buffer, isOwn: boolean): LocalSecret {
    const digest = hash('sha256', content);
    const known = versions[name]?.isOwn === isOwn ? versions[name] : undefined;
    if (known?.digest === digest) return { ...known, content };
    // The file may have changed long ago, while the gateway was down.
    const modifiedAtMs = Math.min(Date.now(), Math.round(statSync(file).mtimeMs));
    // The stored password that an own file had superseded is not a change when that file goes missing.
    const isSuperseded = !isOwn && versions[name]?.supersededDigest === digest;
    const changedAtMs = isSuperseded ? 0 : Math.max(modifiedAtMs, known ? known.changedAtMs + 1 : 0);
    const version = createVersion(name, content, changedAtMs, isOwn);
    record(name, version);
    return version;
  }

  function store(name: string, version: SecretVersion): void {
    writeDurable(toPath(name), version.content);
    record(name, { ...version, isOwn: false });
  }

  function findOwnFile(name: string) {
    // A standalone gateway keeps its own files to itself.
    return isMember(settings)
      ? listOwnFiles().find(({ storedFile }) => storedFile === toPath(name))
      : undefined;
  }

  function read(name: string): LocalSecret | null {
    const path = toPath(name);
    const own = findOwnFile(name);
    const ownContent = own && readUsableSecret(own.kind, own.ownFile);
    if (own && ownContent) return readVersion(name, own.ownFile, ownContent, true);
    const known = versions[name];
    // The withdrawal supersedes the version that this gateway had shared, and no later one.
    if (!own && known?.isOwn && caFiles.includes(path))
      store(name, { content: WITHDRAWN, changedAtMs: known.changedAtMs + 1 });
    // A CA file that cannot be read now must still be withdrawn when its setting is removed.
    if (own?.kind === 'cas') return known?.isOwn ? { ...known, content: WITHDRAWN, changedAtMs: 0 } : null;
    // An empty CA file is a withdrawal, but an empty password is damage.
    const content = (caFiles.includes(path) ? readSecret : readUsableSecret)('password', path);
    if (content === null) return null;
    // Only a file that `sealgate.yaml` names can add a CA. Any other change of the stored file is undone.
    if (caFiles.includes(path) && versions[name]?.digest !== hash('sha256', content)) return null;
    return readVersion(name, path, content, false);
  }

  /** Dates a joining gateway's secrets at time 0, so that they only fill gaps: its files may be new although their contents are old. */
  function startRecord(): void {
    const initial: typeof versions = {};
    const add = (name: string, content: Buffer | null, isOwn: boolean): void => {
      if (content) initial[name] = toRecordedVersion(createVersion(name, content, 0, isOwn));
    };
    // If an earlier record exists, the stored files are from another cluster, whose CAs are not trusted here.
    for (const name of saved ? listStoredNames() : []) {
      if (caFiles.includes(toPath(name))) writeDurable(toPath(name), WITHDRAWN);
      add(name, readSecret('password', toPath(name)), false);
    }
    for (const name of listOwnFiles().map(({ storedFile }) => toName(storedFile))) {
      const own = findOwnFile(name);
      if (own) add(name, readSecret(own.kind, own.ownFile), true);
    }
    save(initial);
  }

  if (saved?.clusterId !== clusterId) startRecord();

  return {
    isKnownName,
    names: (): string[] => [
      ...listStoredNames(),
      ...listOwnFiles().map(({ storedFile }) => toName(storedFile)),
      ...Object.keys(versions),
    ],
    /** Returns null if this gateway has no version. */
    read,
    /** Takes over a version from the vault. A file that `sealgate.yaml` names is never changed. */
    adopt(name: string, local: LocalSecret | null, shared: SecretVersion, beforeChange: () => void): void {
      if (local?.content.equals(shared.content)) record(name, { ...local, changedAtMs: shared.changedAtMs });
      else if (!local?.isOwn) {
        beforeChange();
        store(name, shared);
      }
    },
  };
}

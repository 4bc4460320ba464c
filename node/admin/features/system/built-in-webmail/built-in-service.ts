/**
 * The switch for built-in webmail: the setting `webmail.builtIn`, which a cluster shares. The servers then register
 * themselves (node/admin/features/partners/webmail/register-built-in.ts).
 */
import { parse } from 'yaml';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { withSettingsErrors } from '#node/admin/features/system/settings/guarded-draft.ts';
import { parseWrittenSettings, toYaml } from '#node/admin/features/system/settings/settings-entries.ts';
import type { settingsService } from '#node/admin/features/system/settings/settings-service.ts';
import type { RequestedEntry, SettingsOutcome } from '#node/admin/features/system/settings/settings-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { loadSettingsText } from '#node/platform/config/edit-settings.ts';
import { isPlainObject } from '#node/platform/config/entry-paths.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

type Section = Readonly<Record<string, unknown>>;

export interface Listener {
  readonly address: string;
  readonly port: number;
  /** A reverse proxy terminates TLS. */
  readonly behindTls: boolean;
}

/** The listener that is in use, or the one that turning it on would use. */
export interface BuiltInStatus extends Listener {
  /** `demo`: it runs only until demo mode ends. */
  readonly state: 'on' | 'demo' | 'off';
  readonly hasCertificate: boolean;
}

export type EnableRequest = { readonly [Key in keyof Listener]?: Listener[Key] | undefined };

const SECTION_NAME = 'webmail';
const PUBLIC_LISTENER = { address: '0.0.0.0', port: 443 };

const toSection = (value: unknown): Section => (isPlainObject(value) ? value : {});

const omitKeys = (section: Section, keys: readonly string[]): Section =>
  Object.fromEntries(Object.entries(section).filter(([key]) => !keys.includes(key)));

const toEntry = (scope: string, section: Section): RequestedEntry => ({
  name: SECTION_NAME,
  scope,
  value: Object.keys(section).length === 0 ? null : toYaml(section),
});

export function builtInWebmailService(
  { settings, layout }: ServiceDeps,
  settingsApi: Pick<ReturnType<typeof settingsService>, 'state' | 'change'>,
) {
  async function loadSections() {
    const state = await settingsApi.state();
    const values = state.entries.find(({ name }) => name === SECTION_NAME)?.shared ?? [];
    return {
      isShared: state.isMember && !settings.tryOut,
      local: toSection(
        valueAt(parseWrittenSettings(withSettingsErrors(() => loadSettingsText(settings))), [SECTION_NAME]),
      ),
      shared: new Map(values.map(({ scope, value }) => [scope, toSection(parse(value))])),
    };
  }

  /** The defaults for a section that has never been enabled. Demo mode stays on loopback. */
  function initialListener(): Section {
    if (settings.webmail) return {};
    if (!settings.tryOut) return PUBLIC_LISTENER;
    const offer = readPairingOffer(layout);
    return offer ? { port: offer.port, linkPort: offer.linkPort } : {};
  }

  return {
    async status(): Promise<BuiltInStatus> {
      const { local, shared } = await loadSections();
      const configuredListener = { ...initialListener(), ...shared.get('cluster'), ...local };
      const { address, port, behindTls } = settingsSchema.shape.webmail.unwrap().parse({
        address: settings.webmail?.address ?? configuredListener.address,
        port: settings.webmail?.port ?? configuredListener.port,
        behindTls: settings.webmail?.behindTls ?? configuredListener.behindTls,
      });
      const fallbackState = settings.hasDemoWebmail ? 'demo' : 'off';
      const state = settings.webmail?.builtIn ? 'on' : fallbackState;
      return { state, address, port, behindTls, hasCertificate: usesTls(settings, layout, SECTION_NAME) };
    },
    /** Values that are not given stay as they were. */
    async enable(request: EnableRequest, actor: Actor): Promise<SettingsOutcome> {
      const { isShared, local, shared } = await loadSections();
      const provided = Object.entries(request).filter(([, value]) => value !== undefined);
      const change = { builtIn: true, ...Object.fromEntries(provided) };
      // The file keeps this host's certificate and address, but must not override the change.
      const changes = isShared
        ? [
            toEntry('cluster', { ...initialListener(), ...shared.get('cluster'), ...change }),
            toEntry('file', omitKeys(local, Object.keys(change))),
          ]
        : [toEntry('file', { ...initialListener(), ...local, ...change })];
      return settingsApi.change({ role: 'network', entries: changes }, actor);
    },
    /** Keeps the other values and the mailboxes on disk, so that turning it on again restores them. */
    async disable({ force }: { force: boolean }, actor: Actor): Promise<SettingsOutcome> {
      const { local, shared } = await loadSections();
      const changes = [...shared]
        .filter(([, section]) => section.builtIn === true)
        .map(([scope, section]) => toEntry(scope, { ...section, builtIn: false }));
      if (local.builtIn === true || settings.hasDemoWebmail)
        changes.push(toEntry('file', { ...local, builtIn: false }));
      if (changes.length === 0) return { kind: 'unchanged', problem: '' };
      return settingsApi.change({ role: 'network', entries: changes, mayStrandMailboxes: force }, actor);
    },
  };
}

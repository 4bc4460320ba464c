/** `sealgate profiles …` and `sealgate reissue …`: how people's certificates are issued, and many issued anew. */
import type { CertificateProfile } from '#domain/pki/certificates/certificate-profile.ts';
import type { ProfileRow, ReissueProgress } from '#node/admin/features/pki/authorities/issuance-service.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';

const text = ({ options }: CommandContext, name: string): string | null =>
  typeof options[name] === 'string' ? options[name] : null;

function number(context: CommandContext, name: string): number | null {
  const given = text(context, name);
  if (given === null) return null;
  if (!/^[0-9]{1,7}$/.test(given)) throw new UsageError(`--${name}: a number`);
  return typedNumber(given);
}

export const profilesList: Command = {
  usage: 'profiles',
  does: 'how certificates of your people look, by mail domain; * is for all others',
  async run({ admin, print }) {
    const rows = await admin.query<ProfileRow[]>('issuance.profiles');
    const cells = rows.map(({ domain, profile }) => {
      const { validityDays, key, certificates, organization, postQuantum = '-' } = profile;
      const name = organization ? `${organization.name} (${organization.identifier})` : '-';
      return [domain, `${validityDays} days`, key, certificates, postQuantum, name];
    });
    print(rows, table(['domain', 'valid for', 'key', 'certificates', 'post-quantum', 'organisation'], cells));
    return true;
  },
};

const DEFAULT: CertificateProfile = {
  validityDays: 730,
  key: 'rsa-3072',
  certificates: 'two',
  organization: null,
};

export const profilesSet: Command = {
  usage:
    'profiles set DOMAIN|* [--days N] [--key rsa-3072|p-256|…] [--certificates one|two] [--post-quantum ml-kem-768|…|none] [--organization NAME --registration ID --country CC] --reason TEXT',
  does: 'changes how new certificates look; what is not given stays as it is',
  options: [
    'days',
    'key',
    'certificates',
    'post-quantum',
    'organization',
    'registration',
    'country',
    'reason',
  ],
  async run(context) {
    const [domain] = context.words;
    if (!domain) throw new UsageError('a domain is needed, or *');
    const reason = needed(context, 'reason');
    const rows = await context.admin.query<ProfileRow[]>('issuance.profiles');
    const before = rows.find((row) => row.domain === domain)?.profile ?? DEFAULT;
    const name = text(context, 'organization');
    const organization =
      name === null
        ? before.organization
        : { name, identifier: needed(context, 'registration'), country: needed(context, 'country') };
    const postQuantum = text(context, 'post-quantum') ?? before.postQuantum;
    const profile = {
      validityDays: number(context, 'days') ?? before.validityDays,
      key: text(context, 'key') ?? before.key,
      certificates: text(context, 'certificates') ?? before.certificates,
      organization: name === '-' ? null : organization,
      ...(postQuantum !== 'none' && { postQuantum }),
    };
    await context.admin.change('issuance.setProfile', { domain, profile, reason });
    context.print({ domain, profile }, ['done; certificates that are there stay as they are']);
    return true;
  },
};

export const profilesRemove: Command = {
  usage: 'profiles remove DOMAIN|* --reason TEXT',
  does: 'ends a profile',
  options: ['reason'],
  async run(context) {
    const [domain] = context.words;
    if (!domain) throw new UsageError('a domain is needed, or *');
    await context.admin.change('issuance.removeProfile', { domain, reason: needed(context, 'reason') });
    context.print({ domain }, ['done']);
    return true;
  },
};

export const reissueShow: Command = {
  usage: 'reissue',
  does: 'how far certificates that are issued anew are, or the report of the last time',
  async run({ admin, print }) {
    const progress = await admin.query<ReissueProgress | null>('issuance.reissue');
    if (!progress) {
      print(null, ['no certificates were issued anew']);
      return true;
    }
    const { state, done, people, begunAtMs, endedAtMs, afterFirst, cancelled, failed } = progress;
    print(progress, [
      `${cancelled ? 'cancelled' : state}  ${done} of ${people} people, since ${timeText(begunAtMs)}`,
      ...(endedAtMs === null ? [] : [`ended ${timeText(endedAtMs)}`]),
      ...(afterFirst ? ['the first stage is done: look at the result, then: sealgate reissue resume'] : []),
      ...failed.map(({ address, why }) => `no new certificate for ${address}: ${why}`),
    ]);
    return failed.length === 0;
  },
};

function scopeOf(context: CommandContext): object {
  const [domain, authorityId] = [text(context, 'domain'), text(context, 'authority')];
  if (domain && authorityId) throw new UsageError('--domain or --authority, not both');
  if (domain) return { kind: 'domain', domain };
  return authorityId ? { kind: 'authority', authorityId } : { kind: 'all' };
}

export const reissueCount: Command = {
  usage: 'reissue count [--domain DOMAIN | --authority ID]',
  does: 'how many people would get new certificates',
  options: ['domain', 'authority'],
  async run(context) {
    const people = await context.admin.query<number>('issuance.countReissue', { scope: scopeOf(context) });
    context.print({ people }, [counted(people, 'person', 'people')]);
    return true;
  },
};

export const reissueBegin: Command = {
  usage:
    'reissue begin [--domain DOMAIN | --authority ID] [--keep-keys] [--revoke at-end|at-once|never] [--why cACompromise|…] [--per-minute N] [--first N] --reason TEXT',
  does: 'issues new certificates to many people; --first pauses after so many',
  options: ['domain', 'authority', 'revoke', 'why', 'per-minute', 'first', 'reason'],
  switches: ['keep-keys'],
  async run(context) {
    const plan = {
      scope: scopeOf(context),
      keepKeys: context.options['keep-keys'] === true,
      revoke: text(context, 'revoke') ?? 'at-end',
      why: text(context, 'why') ?? 'superseded',
      perMinute: number(context, 'per-minute'),
      first: number(context, 'first'),
      reason: needed(context, 'reason'),
    };
    await context.admin.change('issuance.beginReissue', plan);
    context.print(plan, ['begun; see: sealgate reissue']);
    return true;
  },
};

const decided = (word: string, does: string, procedure: string): Command => ({
  usage: `reissue ${word} --reason TEXT`,
  does,
  options: ['reason'],
  async run(context) {
    await context.admin.change(procedure, { reason: needed(context, 'reason') });
    context.print({}, ['done']);
    return true;
  },
});

export const reissuePause = decided('pause', 'stops for a while', 'issuance.pauseReissue');
export const reissueCancel = decided(
  'cancel',
  'ends it; what was issued stays, and nothing more is revoked',
  'issuance.cancelReissue',
);
export const reissueResume: Command = {
  usage: 'reissue resume [--per-minute N] --reason TEXT',
  does: 'goes on after a pause',
  options: ['per-minute', 'reason'],
  async run(context) {
    const request = { perMinute: number(context, 'per-minute'), reason: needed(context, 'reason') };
    await context.admin.change('issuance.resumeReissue', request);
    context.print(request, ['done']);
    return true;
  },
};

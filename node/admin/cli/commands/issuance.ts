/** `sealgate profiles` and `reissue`: how user certificates are issued, and reissuing them in bulk. */

import type { Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  requireOption,
  UsageError,
  type Values,
} from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { formatTime, plural } from '../core/output.ts';
import { digits, serverValidated } from '../core/values.ts';
import { describeForecast } from './ca-connections.ts';

type Profile = Input<'issuance.setProfile'>['profile'];
type ReissuePlan = Input<'issuance.beginReissue'>;

const DEFAULT_PROFILE: Output<'issuance.profiles'>[number]['profile'] = {
  validityDays: 730,
  key: 'rsa-3072',
  certificates: 'two',
  organization: null,
};

const domain = arg("DOMAIN|'*'");
const perMinute = option(digits, 'Number of users per minute');
const scopeOptions = {
  domain: option('DOMAIN', 'Only the users of this domain'),
  ca: option('ID', 'Only certificates issued by this CA'),
};

function parseScope({ domain, ca }: Values<typeof scopeOptions>): ReissuePlan['scope'] {
  if (domain && ca) throw new UsageError('give either --domain or --ca, not both');
  if (domain) return { kind: 'domain', domain };
  return ca ? { kind: 'authority', authorityId: ca } : { kind: 'all' };
}

export const commands: Commands = {
  'profiles list': command({
    summary: 'List certificate profiles by mail domain; * covers all others',
    supportsAt: true,
    run: listRows((api) => api.issuance.profiles.query(), {
      domain: (r) => r.domain,
      'valid for': (r) => `${r.profile.validityDays} days`,
      key: (r) => r.profile.key,
      certificates: (r) => r.profile.certificates,
      'post-quantum': (r) => r.profile.postQuantum,
      organisation: ({ profile: { organization } }) =>
        organization && `${organization.name} (${organization.identifier})`,
    }),
  }),

  'profiles set': command({
    summary: 'Change the given settings for new certificates',
    args: { domain },
    options: {
      days: option(digits, 'Validity period'),
      key: option('TYPE', 'Key type, such as rsa-3072 or p-256'),
      certificates: option(
        serverValidated(['one', 'two']),
        'One certificate per user, or separate ones for signing and encryption',
      ),
      postQuantum: option('TYPE|none', 'Additional post-quantum key, such as ml-kem-768'),
      organization: option('NAME', 'Organisation named in the certificates; - for none'),
      registration: option('ID', 'Its registration number; required with --organization'),
      country: option('CC', 'Its country code; required with --organization'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const { domain, organization: name, reason } = input;
      const current =
        (await api.issuance.profiles.query()).find((row) => row.domain === domain)?.profile ??
        DEFAULT_PROFILE;
      const postQuantum = input.postQuantum ?? current.postQuantum;
      const organization =
        name === undefined
          ? current.organization
          : {
              name,
              identifier: requireOption(input.registration, 'registration'),
              country: requireOption(input.country, 'country'),
            };
      const profile = {
        validityDays: input.days ?? current.validityDays,
        key: input.key ?? current.key,
        certificates: input.certificates ?? current.certificates,
        organization: name === '-' ? null : organization,
        ...(postQuantum !== 'none' && { postQuantum }),
      } as Profile;
      await api.issuance.setProfile.mutate({ domain, profile, reason });
      print({ domain, profile }, 'done; existing certificates are unchanged');
    },
  }),

  'profiles remove': command({
    summary: 'Remove a profile',
    args: { domain },
    options: { reason: optionalReason },
    run: mutate((api) => api.issuance.removeProfile, 'done'),
  }),

  'reissue status': command({
    summary: 'Show the progress of the current or last reissue',
    supportsAt: true,
    async run({ api, print }) {
      const progress = await api.issuance.reissue.query();
      if (!progress) {
        print(null, 'no certificates have been reissued');
        return true;
      }
      const {
        state,
        done,
        people: users,
        begunAtMs,
        endedAtMs,
        afterFirst: isFirstStageDone,
        cancelled,
        failed,
      } = progress;
      print(
        progress,
        `${cancelled ? 'cancelled' : state}  ${done} of ${users} users, since ${formatTime(begunAtMs)}`,
        endedAtMs !== null && `ended ${formatTime(endedAtMs)}`,
        isFirstStageDone && 'the first stage is done: check the result, then: sealgate reissue resume',
        failed.map(({ address, why }) => `no new certificate for ${address}: ${why}`),
      );
      return failed.length === 0;
    },
  }),

  'reissue count': command({
    summary: 'Count the users who would get new certificates',
    options: scopeOptions,
    supportsAt: true,
    async run({ api, print, asOfMs }, input) {
      const count = await api.issuance.countReissue.query({ scope: parseScope(input) });
      if (asOfMs !== undefined) return print({ people: count }, plural(count, 'user'));
      const forecast = await api.issuers.forecast.query({ reissue: parseScope(input) });
      print(
        { people: count, ...forecast },
        plural(count, 'user'),
        forecast.orders > 0 && describeForecast(forecast, 'would'),
      );
    },
  }),

  'reissue start': command({
    summary: 'Issue new certificates to many users',
    options: {
      ...scopeOptions,
      keepKeys: flag('Certify the existing keys instead of new ones'),
      revoke: option(
        serverValidated(['at-end', 'at-once', 'never']),
        'When to revoke the old certificates',
        'at-end',
      ),
      revocationReason: option(
        serverValidated<NonNullable<ReissuePlan['why']>>('CODE'),
        'Such as cACompromise',
        'superseded',
      ),
      perMinute,
      first: option(digits, 'Pause after this many users'),
      reason,
    },
    async run({ api, print }, input) {
      const { keepKeys, revoke, revocationReason, perMinute = null, first = null, reason } = input;
      const plan = {
        scope: parseScope(input),
        keepKeys,
        revoke,
        why: revocationReason,
        perMinute,
        first,
        reason,
      };
      const forecast = await api.issuers.forecast.query({ reissue: plan.scope });
      await api.issuance.beginReissue.mutate(plan);
      print(
        plan,
        'started; see: sealgate reissue',
        forecast.orders > 0 && describeForecast(forecast, 'will'),
      );
    },
  }),

  'reissue pause': command({
    summary: 'Pause the reissue',
    options: { reason: optionalReason },
    run: mutate((api) => api.issuance.pauseReissue, 'done', {}),
  }),

  'reissue resume': command({
    summary: 'Resume a paused reissue',
    options: { perMinute, reason: optionalReason },
    async run({ api, print }, { perMinute = null, reason }) {
      await api.issuance.resumeReissue.mutate({ perMinute, reason });
      print({ perMinute, reason }, 'done');
    },
  }),

  'reissue cancel': command({
    summary: 'Cancel the reissue; new certificates stay, and no more are revoked',
    options: { reason: optionalReason },
    run: mutate((api) => api.issuance.cancelReissue, 'done', {}),
  }),
};

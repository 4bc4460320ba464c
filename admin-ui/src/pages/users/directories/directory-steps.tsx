/** The steps of the dialog that connects a directory. A seat is a user who signs or decrypts with the gateway. */

import { Checkbox, PasswordInput, TagsInput, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DirectorySettings } from '#ui/api/types.ts';
import { StartTlsField, TrustedCaField, updateBindCredentials } from '#ui/components/connection-fields.tsx';
import { NumberField, RadioGroupField, TextField } from '#ui/components/fields.tsx';
import type { Form } from '#ui/components/use-form.ts';
import { CloudFields } from './cloud-fields.tsx';
import {
  type DirectoryKind,
  isLdapUrl,
  normaliseReferralHost,
  normaliseServerUrl,
  withKind,
} from './new-directory.ts';

const SERVERS_MAX = 10;
const COLUMNS_MAX = 100;
const REFERRAL_HOSTS_MAX = 50;
const SEAT_GROUPS_MAX = 200;
const PARTNER_DOMAINS_MAX = 200;

export interface StepProps {
  readonly form: Form<DirectorySettings>;
  readonly isNew: boolean;
  /** The purpose of a one-time query. Nothing is saved, and only the fields needed for that purpose are shown. */
  readonly oneTimePurpose?: 'people' | 'groups' | 'certificates' | 'outlook';
}

/** The directory's name and kind, and where it is. */
export function SourceStep({ form, isNew }: StepProps) {
  const { t } = useTranslation();
  const { cloud } = form.values;
  return (
    <>
      {isNew && (
        <>
          <TextInput
            data-autofocus
            label={t('directories.name')}
            description={t('directories.nameHelp')}
            {...form.field('name')}
            {...INPUTS.directories.set.settings.name}
            required
          />
          <RadioGroupField<DirectoryKind>
            label={t('directories.kindLabel')}
            value={cloud?.provider ?? 'ldap'}
            onChange={(kind) => form.setValues(withKind(form.values, kind))}
            choices={{
              ldap: t('directories.kind.ldap'),
              entra: t('directories.kind.entra'),
              google: t('directories.kind.google'),
            }}
          />
        </>
      )}
      {cloud ? (
        <CloudFields key={cloud.provider} form={form} cloud={cloud} isNew={isNew} />
      ) : (
        <ServerStep form={form} isNew={isNew} />
      )}
    </>
  );
}

export function ServerStep({ form, oneTimePurpose }: StepProps) {
  const { t } = useTranslation();
  const { servers } = form.values;
  const invalidServer = servers.find((server) => !isLdapUrl(server));
  return (
    <>
      <TagsInput
        data-autofocus
        label={t('directories.servers')}
        description={!oneTimePurpose && t('directories.serversHelp')}
        placeholder={servers.length === 0 ? 'dc1.example.org' : undefined}
        value={[...servers]}
        maxTags={oneTimePurpose ? 1 : SERVERS_MAX}
        acceptValueOnBlur
        required
        error={
          invalidServer === undefined ? undefined : t('directories.wrongServer', { server: invalidServer })
        }
        onChange={(tags) => form.setValues({ servers: [...new Set(tags.map(normaliseServerUrl))] })}
      />
      {servers.some((server) => server.startsWith('ldap:')) && <StartTlsField {...form.field('startTls')} />}
      <TrustedCaField {...form.field('authority')} />
    </>
  );
}

export function BindStep({ form, isNew, oneTimePurpose }: StepProps) {
  const { user } = form.values;
  const { t } = useTranslation();
  const passwordHelp = isNew ? t('directories.passwordHelp') : t('directories.passwordKept');
  return (
    <>
      <TextField
        data-autofocus
        label={t('directories.user')}
        description={!oneTimePurpose && t('directories.userHelp')}
        placeholder="sealgate@example.org"
        autoComplete="off"
        {...INPUTS.directories.set.settings.user.dn}
        value={user?.dn ?? ''}
        onChange={(input) => form.setValues({ user: updateBindCredentials(user, { dn: input }) })}
      />
      <PasswordInput
        label={t('keyServers.password')}
        description={!oneTimePurpose && passwordHelp}
        autoComplete="new-password"
        value={user?.password ?? ''}
        onChange={(event) =>
          form.setValues({ user: updateBindCredentials(user, { password: event.currentTarget.value }) })
        }
      />
    </>
  );
}

const CLOUD_FILTER_EXAMPLES = {
  entra: { people: "companyName eq 'Example'", groups: 'securityEnabled eq true' },
  google: { people: 'orgUnitPath=/Staff', groups: 'email:mail-*' },
};

export function UsersStep({ form, oneTimePurpose }: StepProps) {
  const { columns, follow, cloud } = form.values;
  const examples = cloud && CLOUD_FILTER_EXAMPLES[cloud.provider];
  const readsUsers = !oneTimePurpose || oneTimePurpose === 'people';
  const readsGroups = !oneTimePurpose || oneTimePurpose === 'groups';
  const { t } = useTranslation();
  return (
    <>
      {!cloud && (
        <TextInput
          data-autofocus
          label={t('directories.base')}
          description={t('directories.baseHelp')}
          placeholder="OU=Staff,DC=example,DC=org"
          {...INPUTS.directories.set.settings.base}
          {...form.field('base')}
        />
      )}
      {oneTimePurpose !== 'groups' && (
        <TextInput
          label={t('directories.filter')}
          description={t('directories.filterHelp')}
          placeholder={examples?.people ?? '(employeeType=internal)'}
          {...INPUTS.directories.set.settings.peopleFilter}
          {...form.field('peopleFilter')}
        />
      )}
      {readsGroups && (
        <TextInput
          label={t('directories.groupsFilter')}
          description={t('directories.groupsFilterHelp')}
          placeholder={examples?.groups}
          {...INPUTS.directories.set.settings.groupsFilter}
          {...form.field('groupsFilter')}
        />
      )}
      {readsUsers && (
        <TagsInput
          label={t('directories.columns')}
          description={t('directories.columnsHelp')}
          value={[...columns]}
          maxTags={COLUMNS_MAX}
          acceptValueOnBlur
          onChange={(names) => form.setValues({ columns: names })}
        />
      )}
      {!cloud && (readsUsers || readsGroups) && (
        <TagsInput
          label={t('directories.follow')}
          description={t('directories.followHelp')}
          placeholder={follow.length === 0 ? 'dc1.berlin.example.org' : undefined}
          value={[...follow]}
          maxTags={REFERRAL_HOSTS_MAX}
          acceptValueOnBlur
          onChange={(tags) => form.setValues({ follow: [...new Set(tags.map(normaliseReferralHost))] })}
        />
      )}
    </>
  );
}

/** Chooses which directory users get a seat. */
export function SeatsStep({ form }: StepProps) {
  const { seats } = form.values;
  const { t } = useTranslation();
  const names = useQuery(trpc.directory.names.queryOptions());
  const currentSeats = seats ?? { groups: [], takesOver: false };
  return (
    <>
      <RadioGroupField
        label={t('directories.seatsLabel')}
        value={String(seats !== null)}
        onChange={(value) => form.setValues({ seats: value === 'true' ? currentSeats : null })}
        choices={{ false: t('directories.noSeats'), true: t('directories.givesSeats') }}
      />
      {seats && (
        <>
          <TagsInput
            label={t('directories.seatGroups')}
            description={t('directories.seatGroupsHelp')}
            data={[...(names.data?.groups ?? [])]}
            value={[...seats.groups]}
            maxTags={SEAT_GROUPS_MAX}
            splitChars={[]} // A group may have a comma in its name.
            acceptValueOnBlur
            onChange={form.field('seats.groups').onChange}
          />
          <Checkbox label={t('directories.takesOver')} {...form.checkbox('seats.takesOver')} />
        </>
      )}
    </>
  );
}

type Lookup = NonNullable<DirectorySettings['lookup']>;

const DEFAULT_LOOKUP: Lookup = {
  partners: [],
  answerMinutes: 15,
  lastKnownHours: 24,
  waitMinutes: 10,
  otherwise: 'hold',
};
const LOOKUP_FIELDS = [
  { name: 'answerMinutes', min: 1, max: 1440 },
  { name: 'lastKnownHours', min: 0, max: 720 },
  { name: 'waitMinutes', min: 0, max: 120 },
] as const;

/** Chooses whether the directory is queried per message, and what happens to a message while it is unreachable. */
export function LookupStep({ form }: StepProps) {
  const { lookup } = form.values;
  const { t } = useTranslation();
  return (
    <>
      <Checkbox
        data-autofocus
        label={t('directories.lookup.on')}
        description={t('directories.lookup.help')}
        checked={lookup !== null}
        onChange={(event) => form.setValues({ lookup: event.currentTarget.checked ? DEFAULT_LOOKUP : null })}
      />
      {lookup && (
        <>
          <TagsInput
            label={t('directories.lookup.partners')}
            description={t('directories.lookup.partnersHelp')}
            placeholder={lookup.partners.length === 0 ? 'partner.example' : undefined}
            value={[...lookup.partners]}
            maxTags={PARTNER_DOMAINS_MAX}
            acceptValueOnBlur
            onChange={form.field('lookup.partners').onChange}
          />
          {LOOKUP_FIELDS.map(({ name, min, max }) => (
            <NumberField
              key={name}
              label={t(`directories.lookup.${name}`)}
              min={min}
              max={max}
              {...form.field(`lookup.${name}`)}
            />
          ))}
          <RadioGroupField
            label={t('directories.lookup.otherwise')}
            {...form.field('lookup.otherwise')}
            choices={{ hold: t('directories.lookup.hold'), strictest: t('directories.lookup.strictest') }}
          />
        </>
      )}
    </>
  );
}

/** Chooses whether certificates are read from and published to directory entries. */
export function CertificatesStep({ form }: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      <Checkbox
        data-autofocus
        label={t('directories.certificates.read')}
        description={t('directories.certificates.readHelp')}
        {...form.checkbox('readsCertificates')}
      />
      <RadioGroupField
        label={t('directories.published.label')}
        description={t('directories.published.help')}
        {...form.field('publishes')}
        choices={{
          no: t('directories.published.no'),
          yes: t('directories.published.yes'),
          outlook: t('directories.published.outlook'),
        }}
      />
    </>
  );
}

const SYNC_FIELDS = [
  { name: 'everyMinutes', min: 5, max: 10_080 },
  { name: 'vanishPercentMax', min: 0, max: 100 },
  { name: 'patienceHours', min: 1, max: 8760 },
] as const;

/** The sync interval, the thresholds for confirmation and alerts, and the lists to import into. */
export function SyncStep({ form }: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      {SYNC_FIELDS.map(({ name, min, max }) => (
        <NumberField
          key={name}
          label={t(`directories.reading.${name}`)}
          min={min}
          max={max}
          {...form.field(name)}
        />
      ))}
      {(['peopleList', 'groupsList'] as const).map((name) => (
        <TextInput
          key={name}
          label={t(`directories.reading.${name}`)}
          {...INPUTS.directories.set.settings.peopleList}
          required
          {...form.field(name)}
        />
      ))}
    </>
  );
}

/** Which servers, who signs in there, and where in the directory the people are. */
import { PasswordInput, TagsInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectorySettings, DirectoryTest } from '../../../api/types.ts';
import { changedUser, StartTlsField, TrustedCaField } from '../../../components/server-fields.tsx';
import type { Form } from '../../../components/use-form.ts';
import { hostOf, isServer, serverOf } from './new-directory.ts';

export interface StepProps {
  readonly form: Form<DirectorySettings>;
  readonly isNew: boolean;
  /** Of the last test; null: none was made of these settings. */
  readonly found: DirectoryTest | null;
  /** What a server is asked for once: nothing is kept, and only what that needs is asked. */
  readonly once?: 'people' | 'groups' | 'certificates' | 'outlook';
}

export function ServerStep({ form, isNew, once }: StepProps) {
  const { t } = useTranslation();
  const { servers } = form.values;
  const wrong = servers.find((one) => !isServer(one));
  return (
    <>
      {isNew && !once && (
        <TextInput
          data-autofocus
          label={t('directories.name')}
          description={t('directories.nameHelp')}
          {...form.field('name')}
          maxLength={60}
          required
        />
      )}
      <TagsInput
        data-autofocus
        label={t('directories.servers')}
        description={!once && t('directories.serversHelp')}
        placeholder={servers.length === 0 ? 'dc1.example.org' : undefined}
        value={[...servers]}
        maxTags={once ? 1 : 10}
        acceptValueOnBlur
        required
        error={wrong === undefined ? undefined : t('directories.wrongServer', { server: wrong })}
        onChange={(typed) => form.setValues({ servers: [...new Set(typed.map(serverOf))] })}
      />
      {servers.some((server) => server.startsWith('ldap:')) && <StartTlsField {...form.field('startTls')} />}
      <TrustedCaField {...form.field('authority')} />
    </>
  );
}

export function BindStep({ form, isNew, once }: StepProps) {
  const { user } = form.values;
  const { t } = useTranslation();
  return (
    <>
      <TextInput
        data-autofocus
        label={t('directories.user')}
        description={!once && t('directories.userHelp')}
        placeholder="sealgate@example.org"
        autoComplete="off"
        maxLength={500}
        value={user?.dn ?? ''}
        onChange={(event) => form.setValues({ user: changedUser(user, { dn: event.currentTarget.value }) })}
      />
      <PasswordInput
        label={t('keyServers.password')}
        description={!once && (isNew ? t('directories.passwordHelp') : t('directories.passwordKept'))}
        autoComplete="new-password"
        value={user?.password ?? ''}
        onChange={(event) =>
          form.setValues({ user: changedUser(user, { password: event.currentTarget.value }) })
        }
      />
    </>
  );
}

export function UsersStep({ form, once }: StepProps) {
  const { columns, follow } = form.values;
  const { t } = useTranslation();
  return (
    <>
      <TextInput
        data-autofocus
        label={t('directories.base')}
        description={t('directories.baseHelp')}
        placeholder="OU=Staff,DC=example,DC=org"
        maxLength={500}
        {...form.field('base')}
      />
      {once !== 'groups' && (
        <TextInput
          label={t('directories.filter')}
          description={t('directories.filterHelp')}
          placeholder="(employeeType=internal)"
          maxLength={1000}
          {...form.field('peopleFilter')}
        />
      )}
      {(!once || once === 'groups') && (
        <TextInput
          label={t('directories.groupsFilter')}
          description={t('directories.groupsFilterHelp')}
          maxLength={1000}
          {...form.field('groupsFilter')}
        />
      )}
      {(!once || once === 'people') && (
        <TagsInput
          label={t('directories.columns')}
          description={t('directories.columnsHelp')}
          value={[...columns]}
          maxTags={100}
          acceptValueOnBlur
          onChange={(names) => form.setValues({ columns: names })}
        />
      )}
      {(!once || once === 'people' || once === 'groups') && (
        <TagsInput
          label={t('directories.follow')}
          description={t('directories.followHelp')}
          placeholder={follow.length === 0 ? 'dc1.berlin.example.org' : undefined}
          value={[...follow]}
          maxTags={50}
          acceptValueOnBlur
          onChange={(typed) => form.setValues({ follow: [...new Set(typed.map(hostOf))] })}
        />
      )}
    </>
  );
}

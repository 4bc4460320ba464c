/** Which servers, who signs in there, and where in the directory the people are. */
import { PasswordInput, TagsInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectorySettings, DirectoryTest } from '../../../api/types.ts';
import { AuthorityField, changedUser, StartTlsField } from '../../../components/server-fields.tsx';
import { hostOf, isServer, serverOf } from './new-directory.ts';

export interface StepProps {
  readonly draft: DirectorySettings;
  readonly isNew: boolean;
  /** Of the last test; null: none was made of these settings. */
  readonly found: DirectoryTest | null;
  /** What a server is asked for once: nothing is kept, and only what that needs is asked. */
  readonly once?: 'people' | 'groups' | 'certificates' | 'outlook';
  put(change: Partial<DirectorySettings>): void;
}

export function ServerStep({ draft, isNew, once, put }: StepProps) {
  const { t } = useTranslation();
  const { name, servers, startTls, authority } = draft;
  const wrong = servers.find((one) => !isServer(one));
  return (
    <>
      {isNew && !once && (
        <TextInput
          data-autofocus
          label={t('directories.name')}
          description={t('directories.nameHelp')}
          value={name}
          maxLength={60}
          required
          onChange={(event) => put({ name: event.currentTarget.value })}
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
        onChange={(typed) => put({ servers: [...new Set(typed.map(serverOf))] })}
      />
      {servers.some((server) => server.startsWith('ldap:')) && (
        <StartTlsField value={startTls} onChange={(on) => put({ startTls: on })} />
      )}
      <AuthorityField value={authority} onChange={(pem) => put({ authority: pem })} />
    </>
  );
}

export function UserStep({ draft: { user }, isNew, once, put }: StepProps) {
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
        onChange={(event) => put({ user: changedUser(user, { dn: event.currentTarget.value }) })}
      />
      <PasswordInput
        label={t('keyServers.password')}
        description={!once && (isNew ? t('directories.passwordHelp') : t('directories.passwordKept'))}
        autoComplete="new-password"
        value={user?.password ?? ''}
        onChange={(event) => put({ user: changedUser(user, { password: event.currentTarget.value }) })}
      />
    </>
  );
}

export function PeopleStep({
  draft: { base, peopleFilter, groupsFilter, columns, follow },
  once,
  put,
}: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      <TextInput
        data-autofocus
        label={t('directories.base')}
        description={t('directories.baseHelp')}
        placeholder="OU=Staff,DC=example,DC=org"
        maxLength={500}
        value={base}
        onChange={(event) => put({ base: event.currentTarget.value })}
      />
      {once !== 'groups' && (
        <TextInput
          label={t('directories.filter')}
          description={t('directories.filterHelp')}
          placeholder="(employeeType=internal)"
          maxLength={1000}
          value={peopleFilter}
          onChange={(event) => put({ peopleFilter: event.currentTarget.value })}
        />
      )}
      {(!once || once === 'groups') && (
        <TextInput
          label={t('directories.groupsFilter')}
          description={t('directories.groupsFilterHelp')}
          maxLength={1000}
          value={groupsFilter}
          onChange={(event) => put({ groupsFilter: event.currentTarget.value })}
        />
      )}
      {(!once || once === 'people') && (
        <TagsInput
          label={t('directories.columns')}
          description={t('directories.columnsHelp')}
          value={[...columns]}
          maxTags={100}
          acceptValueOnBlur
          onChange={(names) => put({ columns: names })}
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
          onChange={(typed) => put({ follow: [...new Set(typed.map(hostOf))] })}
        />
      )}
    </>
  );
}

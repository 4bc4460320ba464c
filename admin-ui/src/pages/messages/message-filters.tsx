/** The message list's filters other than search text and state. Each is kept in the URL. */

import { Group, Select } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { TextField } from '../../components/fields.tsx';

const SENT_AS = [
  'smime',
  'openpgp',
  'pdf',
  'webmail',
  'signed',
  'clear',
  'untouched',
  'unencrypted',
] as const;

export interface MessageFilters {
  readonly from?: string;
  readonly to?: string;
  readonly rule?: string;
  readonly server?: string;
  /** The protection with which the message left the gateway. */
  readonly left?: string;
  /** In the format of a `datetime-local` input. */
  readonly since?: string;
  readonly until?: string;
}

export function toQueryFilters({ left: sentAs, since, until, ...texts }: MessageFilters) {
  const moment = (text: string | undefined): number | undefined => {
    const atMs = text ? new Date(text).getTime() : Number.NaN;
    return Number.isNaN(atMs) ? undefined : atMs;
  };
  return {
    ...texts,
    left: SENT_AS.find((value) => value === sentAs),
    sinceMs: moment(since),
    untilMs: moment(until),
  };
}

interface MessageFilterFieldsProps {
  readonly filters: MessageFilters;
  change(changes: MessageFilters): void;
}

export function MessageFilterFields({ filters, change }: MessageFilterFieldsProps) {
  const { t } = useTranslation();
  const field = (name: 'from' | 'to' | 'rule' | 'server', label: string) => (
    <TextField
      flex="1 1 180px"
      label={label}
      value={filters[name] ?? ''}
      onChange={(input) => change({ [name]: input })}
    />
  );
  const time = (name: 'since' | 'until') => (
    <TextField
      flex="1 1 200px"
      type="datetime-local"
      label={t(`mailFilter.${name}`)}
      value={filters[name] ?? ''}
      onChange={(input) => change({ [name]: input })}
    />
  );
  return (
    <Group gap="md" align="flex-end">
      {field('from', t('mailFilter.sender'))}
      {field('to', t('mailFilter.recipient'))}
      {field('rule', t('mailFilter.rule'))}
      {field('server', t('mailFilter.server'))}
      <Select
        allowDeselect
        flex="1 1 180px"
        label={t('mailFilter.left')}
        value={filters.left ?? ''}
        onChange={(sentAs) => change({ left: sentAs ?? '' })}
        data={[
          { value: '', label: t('mails.every') },
          ...SENT_AS.map((value) => ({ value: value, label: t(`mailFilter.leftAs.${value}`) })),
        ]}
      />
      {time('since')}
      {time('until')}
    </Group>
  );
}

/** The filter bars of the views that search the traces, and the values that they keep in the URL. */

import { IconLockOpen } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { MessageRow } from '#ui/api/types.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { ChoiceFilter, FilterBar } from './message-filters.tsx';
import { findChoice, useTrackingUrl } from './tracking-url.ts';

const DIRECTIONS = INPUTS.mails.list.direction;

const PROTECTIONS = [
  'unencrypted',
  'encrypted',
  'smime',
  'openpgp',
  'pdf',
  'webmail',
  'tls',
  'by-sender',
  'signed',
] as const;

const STATUSES = [
  'delivered',
  'partly-delivered',
  'processing',
  'queued',
  'deferred',
  'on-hold',
  'quarantined',
  'bounced',
  'recalled',
  'deleted',
] as const satisfies readonly MessageRow['status'][];

/** The values of `state` and `left` in older links. */
const LEGACY_VALUES: Readonly<Record<string, string>> = {
  'in-line': 'processing',
  held: 'quarantined',
  returned: 'bounced',
  sending: 'deferred',
  sent: 'delivered',
  clear: 'unencrypted',
  untouched: 'unencrypted',
};

const migrateValue = (value = ''): string => LEGACY_VALUES[value] ?? value;

/** The filters in the URL that have a fixed set of values. */
export function useChoiceFilters() {
  const { filters } = useTrackingUrl();
  return {
    direction: findChoice(DIRECTIONS, filters.direction),
    protection: findChoice(PROTECTIONS, migrateValue(filters.left)),
    status: findChoice(STATUSES, migrateValue(filters.status ?? filters.state)),
  };
}

export function MessageFilterBar() {
  const { t } = useTranslation();
  const { change } = useTrackingUrl();
  const { protection, status } = useChoiceFilters();
  const isUnencrypted = protection === 'unencrypted';
  return (
    <FilterBar
      placeholder={t('mails.placeholder')}
      fields={['from', 'to', 'address', 'rule', 'server', 'since', 'until']}
      more={{
        isSet: protection !== undefined && !isUnencrypted,
        controls: (
          <ChoiceFilter
            name="left"
            label={t('tracking.protection')}
            choices={PROTECTIONS}
            value={protection}
            getLabel={(choice) => t(`tracking.encryption.${choice}`)}
          />
        ),
      }}
    >
      <DirectionFilter choices={DIRECTIONS} />
      <ChoiceFilter
        name="status"
        replaces="state"
        label={t('list.state')}
        choices={STATUSES}
        value={status}
        getLabel={(choice) => t(`messageStatus.${choice}`)}
      />
      <RowButton
        variant={isUnencrypted ? 'filled' : 'default'}
        aria-pressed={isUnencrypted}
        leftSection={<IconLockOpen size={15} aria-hidden />}
        onClick={() => change({ left: isUnencrypted ? undefined : 'unencrypted' })}
      >
        {t('tracking.encryption.unencrypted')}
      </RowButton>
    </FilterBar>
  );
}

export function RejectionFilterBar() {
  const { t } = useTranslation();
  return (
    <FilterBar
      placeholder={t('tracking.rejectedPlaceholder')}
      fields={['from', 'to', 'address', 'rule', 'since', 'until']}
    >
      <DirectionFilter choices={DIRECTIONS.filter((direction) => direction !== 'internal')} />
    </FilterBar>
  );
}

function DirectionFilter({ choices }: { choices: readonly (typeof DIRECTIONS)[number][] }) {
  const { t } = useTranslation();
  const { direction } = useChoiceFilters();
  return (
    <ChoiceFilter
      name="direction"
      label={t('tracking.direction')}
      choices={choices}
      value={direction}
      getLabel={(choice) => t(`tracking.directions.${choice}`)}
    />
  );
}

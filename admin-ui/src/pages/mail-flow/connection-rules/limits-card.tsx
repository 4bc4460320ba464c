/** The limits for all connections, with each effective value and whether it comes from the log or from `sealgate.yaml`. */

import { Group, NumberInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { ConnectionRulesState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { SelectField } from '../../../components/fields.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatNumber } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { Hint, RowTitle } from '../../../components/text.tsx';

type Limit = ConnectionRulesState['limits'][number];
type Change = Parameters<typeof api.door.setLimits.mutate>[0]['limits']; // legacy name

const MB = 1024 * 1024;
/** Limits that are displayed in a larger unit than they are stored in. */
const UNITS: Partial<Record<Limit['name'], number>> = { sizeBytesMax: MB, idleTimeoutMs: 1000 };
const CHECKS = ['peerName', 'heloName', 'senderDomain', 'recipientDomain'] as const;
const DNS_ACTIONS = ['off', 'later', 'refuse'] as const;
const SESSION_LOGS = ['none', 'sessions', 'commands'] as const;

export function LimitsCard({ limits }: { limits: readonly Limit[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<Limit | null>(null);
  const formatLimit = ({ name, value }: Limit): string => {
    if (typeof value === 'number') return formatNumber(value / (UNITS[name] ?? 1));
    if (typeof value === 'string')
      return t(`connectionRules.sessionLog.${value as (typeof SESSION_LOGS)[number]}`);
    const checks = CHECKS.filter((check) => value?.[check] && value[check] !== 'off');
    return checks.length === 0 ? '–' : checks.map((check) => t(`connectionRules.check.${check}`)).join('; ');
  };
  return (
    <Surface title={t('connectionRules.limits')} flush>
      {limits.map((limit) => (
        <div key={limit.name} className="sg-row">
          <Group justify="space-between" gap="xs">
            <div>
              <RowTitle>
                {t(`connectionRules.limit.${limit.name}`)}: {formatLimit(limit)}
              </RowTitle>
              <Hint>{t(`connectionRules.from.${limit.from}`)}</Hint>
            </div>
            {can('door.setLimits') && (
              <RowButton
                onClick={() => setEditing(limit)}
                aria-label={`${t('connectionRules.change')}: ${t(`connectionRules.limit.${limit.name}`)}`}
              >
                {t('connectionRules.change')}
              </RowButton>
            )}
          </Group>
        </div>
      ))}
      {editing && <LimitDialog limit={editing} onClose={() => setEditing(null)} />}
    </Surface>
  );
}

function LimitDialog({ limit: { name, value }, onClose }: { limit: Limit; onClose(): void }) {
  const { t } = useTranslation();
  const unit = UNITS[name] ?? 1;
  const [draft, setDraft] = useState(value);
  const checks = typeof draft === 'object' && draft !== null ? draft : {};
  return (
    <ReasonDialog
      title={t(`connectionRules.limit.${name}`)}
      explanation={t('connectionRules.limitText')}
      action={t('connectionRules.save')}
      onClose={onClose}
      onConfirm={(reason) => api.door.setLimits.mutate({ limits: { [name]: draft } as Change, reason })} // legacy name
      invalidates={[['connection-rules']]}
    >
      {typeof value === 'number' && (
        <NumberInput
          label={t('connectionRules.value')}
          description={t('connectionRules.empty')}
          value={typeof draft === 'number' ? draft / unit : ''}
          onChange={(input) => setDraft(input === '' ? null : Math.round(Number(input) * unit))}
          allowDecimal={unit === MB}
          min={1}
        />
      )}
      {name === 'sessionLog' && (
        <SelectField
          label={t('connectionRules.value')}
          value={typeof draft === 'string' ? draft : 'none'}
          onChange={setDraft}
          data={SESSION_LOGS.map((kind) => ({ value: kind, label: t(`connectionRules.sessionLog.${kind}`) }))}
        />
      )}
      {name === 'dns' &&
        CHECKS.map((check) => (
          <SelectField
            key={check}
            label={t(`connectionRules.check.${check}`)}
            value={checks[check] ?? 'off'}
            onChange={(choice) => setDraft({ ...checks, [check]: choice })}
            data={DNS_ACTIONS.map((action) => ({
              value: action,
              label: t(`connectionRules.then.${action}`),
            }))}
          />
        ))}
    </ReasonDialog>
  );
}

/** The senders and recipients that are exempt from rules, and the dialog that adds some. The API calls a rule set `book`. */

import { Checkbox, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import type { Rule } from '#ui/api/types.ts';
import { RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { RadioGroupField, TextField } from '#ui/components/fields.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { splitList } from '#ui/components/use-form.ts';
import type { Draft } from './editor/use-draft.ts';
import { type ExemptionKind, listExemptions } from './exemption-clauses.ts';
import { joinWords } from './rule-sentence.ts';

type ExemptableRule = Awaited<ReturnType<typeof api.policy.exemptableRules.mutate>>[number];

interface Exemption {
  readonly kind: ExemptionKind;
  readonly addresses: string[];
  /** The names of the rules. None ends the exemption. */
  readonly rules: string[];
}

async function setExemption(draft: Draft, exemption: Exemption, t: TFunction): Promise<void> {
  const remainderName = t('exemptions.remainderName');
  const { book } = await api.policy.withExemption.mutate({
    book: draft.ruleSet,
    ...exemption,
    remainderName,
  });
  draft.change(() => book);
}

export function AddExemption({ draft }: { draft: Draft }) {
  const { t } = useTranslation();
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <SecondaryButton onClick={() => setOpen(true)}>{t('exemptions.add')}</SecondaryButton>
      {isOpen && <ExemptionDialog draft={draft} onClose={() => setOpen(false)} />}
    </>
  );
}

/** A rule for certain senders or recipients is deliberate, so an exemption from it must be too. */
function defaultSelection(choices: readonly ExemptableRule[]): string[] {
  const encrypting = choices.filter(({ asksSender }) => !asksSender);
  return encrypting
    .filter(({ testsContent }) => testsContent || encrypting.length === 1)
    .map(({ name }) => name);
}

function ExemptionDialog({ draft, onClose }: { draft: Draft; onClose(): void }) {
  const { t } = useTranslation();
  const [ruleSet] = useState(draft.ruleSet);
  const [kind, setKind] = useState<ExemptionKind>('exceptSender');
  const [text, setText] = useState('');
  const [selected, setSelected] = useState<string[] | null>(null);
  const { data: choices, error } = useQuery({
    queryKey: previewKey(trpc.policy.exemptableRules, ruleSet),
    queryFn: () => api.policy.exemptableRules.mutate({ book: ruleSet }),
  });
  const rules = selected ?? defaultSelection(choices ?? []);
  const exemption: Exemption = { kind, addresses: splitList(text), rules };
  const hasKeyword = Object.hasOwn(ruleSet.commands, 'secure');
  const isComplete = exemption.addresses.length > 0 && rules.length > 0;
  return (
    <FormDialog
      size="lg"
      title={t('exemptions.add')}
      action={t('contentTemplates.action')}
      blocked={!isComplete}
      onSubmit={() => setExemption(draft, exemption, t)}
      onClose={onClose}
    >
      <ErrorNotice error={error} />
      {choices?.length === 0 ? (
        <Notice tone="calm">{t('exemptions.noRules')}</Notice>
      ) : (
        <>
          <RadioGroupField<ExemptionKind>
            label={t('exemptions.kind')}
            choices={{
              exceptSender: t('exemptions.exceptSender.choice'),
              exceptRecipient: t('exemptions.exceptRecipient.choice'),
            }}
            value={kind}
            onChange={setKind}
          />
          <TextField
            label={t('condition.patterns')}
            placeholder={t(`exemptions.${kind}.example`)}
            value={text}
            onChange={setText}
            data-autofocus
          />
          <Checkbox.Group label={t('exemptions.from')} value={rules} onChange={setSelected}>
            <Stack gap="xs" mt="xs">
              {choices?.map(({ name, isMonitor }) => (
                <Checkbox
                  key={name}
                  value={name}
                  label={name}
                  description={isMonitor && t('monitorRule.badge')}
                />
              ))}
            </Stack>
          </Checkbox.Group>
          {isComplete && choices && (
            <>
              <Consequence exemption={exemption} choices={choices} hasKeyword={hasKeyword} />
              {choices.some(({ name, asksSender }) => asksSender && rules.includes(name)) && (
                <Notice tone="warn">{t('exemptions.unchecked')}</Notice>
              )}
            </>
          )}
        </>
      )}
    </FormDialog>
  );
}

interface ConsequenceProps {
  readonly exemption: Exemption;
  readonly choices: readonly ExemptableRule[];
  /** Rules that encrypt everything need no keyword, so they may lack it. */
  readonly hasKeyword: boolean;
}

/** Says what will leave unencrypted. */
function Consequence({ exemption, choices, hasKeyword }: ConsequenceProps) {
  const { t } = useTranslation();
  const { kind, addresses } = exemption;
  const encrypting = choices.filter(({ asksSender }) => !asksSender);
  const rules = exemption.rules.filter((rule) => encrypting.some(({ name }) => name === rule));
  if (rules.length === 0) return null;
  const quote = (names: readonly string[]): string =>
    joinWords(
      names.map((word) => t('contentRule.summary.word', { word })),
      'disjunction',
    );
  const remaining = encrypting.filter(({ name, isMonitor }) => !isMonitor && !rules.includes(name));
  const catchAll = remaining.find(({ encryptsAll }) => encryptsAll);
  if (catchAll)
    return <Notice tone="calm">{t('exemptions.stillEncrypted', { rules: quote([catchAll.name]) })}</Notice>;
  const values = { addresses: joinWords(addresses, 'disjunction'), rules: quote(rules) };
  return (
    <Notice tone="warn">
      {t(`exemptions.${kind}.consequence`, values)} {!hasKeyword && t('exemptions.noKeyword')}{' '}
      {remaining.length > 0 && t('exemptions.remaining', { rules: quote(remaining.map(({ name }) => name)) })}
    </Notice>
  );
}

/** One for each address. */
function groupExemptions(rules: readonly Rule[]): Exemption[] {
  const byAddress = new Map<string, Exemption>();
  for (const rule of rules)
    for (const { kind, addresses } of listExemptions(rule))
      for (const address of addresses) {
        const key = `${kind} ${address.toLowerCase()}`;
        const names = byAddress.get(key)?.rules ?? [];
        byAddress.set(key, { kind, addresses: [address], rules: [...new Set([...names, rule.name])] });
      }
  return [...byAddress.values()];
}

/** Null for `draft` makes the table read-only. */
export function ExemptionTable({ rules, draft }: { rules: readonly Rule[]; draft: Draft | null }) {
  const { t } = useTranslation();
  const rows = groupExemptions(rules);
  if (rows.length === 0) return null;
  const describe = ({ kind, addresses }: Exemption): string =>
    t(`exemptions.${kind}.row`, { addresses: addresses.join() });
  return (
    <DataTable
      name={t('exemptions.title')}
      title={t('exemptions.title')}
      rows={rows}
      rowKey={describe}
      columns={[
        { label: t('exemptions.mail'), value: describe },
        { label: t('exemptions.from'), value: (row) => row.rules.join(', ') },
      ]}
      rowActions={(row) => draft && <RemoveButton draft={draft} exemption={row} name={describe(row)} />}
    />
  );
}

function RemoveButton({ draft, exemption, name }: { draft: Draft; exemption: Exemption; name: string }) {
  const { t } = useTranslation();
  const remove = useAction(() => setExemption(draft, { ...exemption, rules: [] }, t));
  return (
    <>
      <RowButton
        aria-label={t('exemptions.removeOne', { name })}
        loading={remove.isPending}
        onClick={() => remove.mutate()}
      >
        {t('exemptions.remove')}
      </RowButton>
      <ErrorNotice error={remove.error} />
    </>
  );
}

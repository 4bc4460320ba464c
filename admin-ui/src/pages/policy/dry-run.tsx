/**
 * A dry run: shows what the rules would do with a message and why, without sending it. It uses either the
 * published rule set or the draft.
 */

import {
  Button,
  CloseButton,
  FileButton,
  Group,
  List,
  SegmentedControl,
  SimpleGrid,
  Stack,
  Switch,
  Textarea,
  TextInput,
} from '@mantine/core';
import { IconMail } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { reasonText, resultText } from '#ui/api/reasons.ts';
import type { DryRunDecision } from '#ui/api/types.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { Card, Surface } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, LongText, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { conditionText, useConditionKinds } from './editor/condition-kinds.ts';
import { usePolicyScope } from './editor/policy-context.ts';
import { EvaluatedRules } from './evaluated-rules.tsx';
import { EMPTY_MESSAGE, evaluateMessage, type TestMessage } from './test-message.ts';

const ZONES = INPUTS.policy.explain.mail.zone;
const RULE_SETS = INPUTS.policy.explain.book;

export function DryRun({ hasDraft }: { hasDraft: boolean }) {
  const { t } = useTranslation();
  const [ruleSet, setRuleSet] = useState<(typeof RULE_SETS)[number]>(hasDraft ? 'draft' : 'published');
  const scope = usePolicyScope();
  const form = useForm(EMPTY_MESSAGE);
  const dryRun = useAction(() => evaluateMessage(form.values, { ...scope, book: ruleSet }));
  return (
    <Stack gap="md">
      <Surface title={t('dryRun.title')}>
        <StackForm onSubmit={form.onSubmit(() => dryRun.mutate())} gap="sm">
          <Group gap="sm">
            <SegmentedControl
              aria-label={t('dryRun.zone')}
              {...form.field('zone')}
              data={ZONES.map((value) => ({ value, label: t(`dryRun.from.${value}`) }))}
            />
            {hasDraft && (
              <SegmentedControl
                aria-label={t('dryRun.book')}
                value={ruleSet}
                onChange={(value) => setRuleSet(value as (typeof RULE_SETS)[number])}
                data={RULE_SETS.map((value) => ({ value, label: t(`rules.${value}`) }))}
              />
            )}
          </Group>
          <DryRunFields form={form} />
          <ErrorNotice error={dryRun.error} />
          <Group>
            <Button type="submit" loading={dryRun.isPending}>
              {t('dryRun.action')}
            </Button>
          </Group>
        </StackForm>
      </Surface>
      <Stack gap="md" aria-live="polite">
        {dryRun.data?.map((decision) => (
          <DryRunResult key={decision.recipient} decision={decision} />
        ))}
      </Stack>
    </Stack>
  );
}

interface DryRunFieldsProps {
  readonly form: Form<TestMessage>;
}

/** Describes the test message, either with a file or with the properties that conditions test. */
function DryRunFields({ form }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const hasNoFile = form.values.file === null;
  return (
    <>
      <MessageFile {...form.field('file')} />
      <Textarea
        label={t('dryRun.recipients')}
        description={t(hasNoFile ? 'dryRun.recipientsHelp' : 'dryRun.envelopeHelp')}
        {...form.field('recipients')}
        autosize
        minRows={1}
        required={hasNoFile}
      />
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <TextInput label={t('dryRun.sender')} {...form.field('sender')} />
        {hasNoFile && <ContentFields form={form} />}
        <TextInput
          type="datetime-local"
          label={conditionText(t, 'time.name')}
          {...form.field('receivedAt')}
        />
        <ConditionSwitch kind="peerTls" name="tls" form={form} />
      </SimpleGrid>
      {hasNoFile && (
        <Textarea
          label={t('dryRun.text')}
          description={t('dryRun.textHelp')}
          {...form.field('text')}
          autosize
          minRows={2}
          maxRows={12}
        />
      )}
    </>
  );
}

function MessageFile({ value: file, onChange }: { value: File | null; onChange(file: File | null): void }) {
  const { t } = useTranslation();
  if (file !== null) {
    return (
      <Group gap="xs">
        <IconMail size={18} aria-hidden />
        <LongText>{file.name}</LongText>
        <CloseButton aria-label={t('dryRun.withoutFile')} onClick={() => onChange(null)} />
      </Group>
    );
  }
  return (
    <Group>
      <FileButton accept=".eml,message/rfc822" onChange={onChange}>
        {(props) => (
          <Button variant="default" {...props}>
            {t('dryRun.file')}
          </Button>
        )}
      </FileButton>
    </Group>
  );
}

/** The properties that a message file would otherwise supply. */
function ContentFields({ form }: DryRunFieldsProps) {
  const { t } = useTranslation();
  const kinds = useConditionKinds();
  const renderTextField = (name: 'subject' | 'attachment') => (
    <TextInput label={t(`dryRun.${name}`)} {...form.field(name)} />
  );
  const renderSelect = (name: 'priority' | 'sensitivity', leadingOptions: readonly string[]) => {
    const { field } = kinds[name];
    const options = field.type === 'choice' ? field.options : [];
    return (
      <SelectField
        label={conditionText(t, `${name}.name`)}
        {...form.field(name)}
        data={[
          ...leadingOptions,
          ...options.map((value) => ({ value, label: conditionText(t, `${name}.labels.${value}`) })),
        ]}
      />
    );
  };
  return (
    <>
      {renderTextField('subject')}
      <NumberField label={t('dryRun.size')} {...form.field('sizeKb')} min={0} />
      {renderTextField('attachment')}
      {renderSelect('priority', [])}
      {renderSelect('sensitivity', [''])}
      <ConditionSwitch kind="isEncrypted" name="encrypted" form={form} />
      <ConditionSwitch kind="isSigned" name="signed" form={form} />
      <ConditionSwitch kind="isCalendar" name="calendar" form={form} />
    </>
  );
}

interface ConditionSwitchProps extends DryRunFieldsProps {
  /** The condition that tests this property. */
  readonly kind: 'peerTls' | 'isEncrypted' | 'isSigned' | 'isCalendar';
  readonly name: 'tls' | 'encrypted' | 'signed' | 'calendar';
}

function ConditionSwitch({ kind, name, form }: ConditionSwitchProps) {
  const { t } = useTranslation();
  return <Switch label={conditionText(t, `${kind}.name`)} {...form.checkbox(name)} />;
}

/** The dry-run result for one recipient, with each rule that was evaluated. */
function DryRunResult({ decision }: { decision: DryRunDecision }) {
  const { t } = useTranslation();
  return (
    <Card title={decision.recipient} aside={<BodyText>{t(`direction.${decision.direction}`)}</BodyText>}>
      <RowTitle>{resultText(decision, t)}</RowTitle>
      <BodyText>
        {decision.rule === null ? t('mail.noRule') : t('mail.rule', { rule: decision.rule })}
      </BodyText>
      {decision.actions.length > 0 && (
        <List size="sm" spacing={2}>
          {decision.actions.map((action, index) => (
            <List.Item key={action}>{reasonText(decision.actionCodes?.[index], action, t)}</List.Item>
          ))}
        </List>
      )}
      {decision.copies.map((copy) => (
        <DryRunCopy
          key={`${copy.deliverTo} ${copy.result}`}
          copy={copy}
          isOnly={decision.copies.length === 1 && copy.deliverTo === decision.recipient}
        />
      ))}
      <EvaluatedRules rules={decision.reasons} />
    </Card>
  );
}

type Copy = DryRunDecision['copies'][number];

/**
 * One message that would be sent: its recipient, the keys used, and the header fields visible in transit. `isOnly` omits
 * the recipient and result, which the parent already shows.
 */
function DryRunCopy({ copy, isOnly }: { copy: Copy; isOnly: boolean }) {
  const { t } = useTranslation();
  const { deliverTo, encryptsWith, signsWith, header } = copy;
  return (
    <Stack gap={2}>
      {!isOnly && (
        <RowTitle>
          {deliverTo}: {resultText(copy, t)}
        </RowTitle>
      )}
      {encryptsWith && <BodyText>{t('dryRun.encryptsWith', { key: describeKey(encryptsWith) })}</BodyText>}
      {signsWith && <BodyText>{t('dryRun.signsWith', { key: describeKey(signsWith) })}</BodyText>}
      {header && (
        <details className="sg-details">
          <summary>{t('dryRun.header')}</summary>
          <pre className="sg-source">{header.map(({ name, value }) => `${name}: ${value}`).join('\n')}</pre>
        </details>
      )}
    </Stack>
  );
}

const ID_DIGITS = 16;

const describeKey = ({ name, issuer, fingerprint }: NonNullable<Copy['signsWith']>): string =>
  [name, issuer, fingerprint.slice(0, ID_DIGITS)].filter((part) => part !== '').join(' · ');

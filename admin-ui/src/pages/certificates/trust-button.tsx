/** Trusts or distrusts a CA or a selection, after showing the fingerprints and asking for a reason. */

import { Text } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { DangerButton, RowButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { formatFingerprint, shortName } from './certificate-text.ts';
import { type KeyHolds, reportMessagesOnHold } from './report-holds.ts';

type Trust = 'trusted' | 'distrusted';

interface TrustButtonProps {
  readonly id: string;
  readonly name: string;
  readonly trust: Trust;
  /** The CA has never been trusted, so distrusting it only dismisses the suggestion. */
  readonly isPending?: boolean;
  /** Further consequences of the decision. */
  readonly note?: string;
  readonly procedure: {
    mutate(input: { id: string; trust: Trust; reason: string }): Promise<KeyHolds> | Promise<void>;
  };
}

export function TrustButton({ id, name, trust, isPending, note, procedure }: TrustButtonProps) {
  const { t } = useTranslation();
  const topic = trust === 'trusted' || isPending ? `undecided.${trust}` : 'trustedCas.distrust';
  const Button = trust === 'trusted' ? RowButton : DangerButton;
  return (
    <ReasonButton
      button={<Button>{t(`${topic}.action`)}</Button>}
      dangerous={trust === 'distrusted'}
      {...dialogTexts(t, topic, { name: shortName(name) })}
      onConfirm={(reason) => procedure.mutate({ id, trust, reason })}
      success={t(`${topic}.done`)}
      invalidates={CERTIFICATE_QUERIES}
    >
      {note && <BodyText>{note}</BodyText>}
      <Fingerprint id={id} />
    </ReasonButton>
  );
}

interface BulkTrustProps extends Pick<TrustButtonProps, 'trust' | 'note' | 'procedure'> {
  /** The selected rows that the decision applies to. */
  readonly items: readonly { readonly id: string; readonly name: string }[];
  onDone(): void;
}

export function BulkTrustButton({ items, trust, note, procedure, onDone }: BulkTrustProps) {
  const { t } = useTranslation();
  // The decision covers the fingerprints that were shown, even if the list is refreshed meanwhile.
  const [snapshot, setSnapshot] = useState<typeof items | null>(null);
  const Button = trust === 'trusted' ? RowButton : DangerButton;
  return (
    <>
      <Button disabled={items.length === 0} onClick={() => setSnapshot(items)}>
        {t(`bulkTrust.${trust}.action`)}
      </Button>
      {snapshot && (
        <ReasonDialog
          {...dialogTexts(t, `bulkTrust.${trust}`)}
          size="lg"
          dangerous={trust === 'distrusted'}
          onConfirm={(reason) =>
            runForEach(
              snapshot,
              ({ name }) => name,
              async ({ id, name }) =>
                reportMessagesOnHold((await procedure.mutate({ id, trust, reason })) ?? null, name),
            )
          }
          invalidates={CERTIFICATE_QUERIES}
          onClose={() => setSnapshot(null)}
          onDone={onDone}
        >
          {note && <BodyText>{note}</BodyText>}
          {snapshot.map(({ id, name }) => (
            <div key={id}>
              <LongText>{name}</LongText>
              <Fingerprint id={id} />
            </div>
          ))}
        </ReasonDialog>
      )}
    </>
  );
}

/** Shown in groups, so that it can be read out over the telephone. */
export function Fingerprint({ id }: { id: string }) {
  return (
    <Text size="xs" className="sg-long">
      {/^(smime|tls)\//.test(id) && 'SHA-256 '}
      <code>{formatFingerprint(id.replace(/^\w+\//, ''))}</code>
    </Text>
  );
}

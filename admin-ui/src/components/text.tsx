/** The text styles and status badges that recur on every page. */
import { DataList, Text, type TextProps } from '@mantine/core';
import type { AriaAttributes, AriaRole, ReactNode } from 'react';

interface StyledTextProps extends TextProps, AriaAttributes {
  readonly role?: AriaRole;
  /** Allows a line break anywhere, for addresses, URLs and fingerprints. */
  readonly long?: boolean;
  readonly children: ReactNode;
}

function StyledText({ long, ...props }: StyledTextProps) {
  return <Text className={long ? 'sg-long' : undefined} {...props} />;
}

export const BodyText = (props: StyledTextProps) => <StyledText size="sm" {...props} />;

/** Body text that may contain long unbroken strings. */
export const LongText = (props: StyledTextProps) => <StyledText size="sm" long {...props} />;

/** Secondary text, such as an explanation. */
export const Hint = (props: StyledTextProps) => <StyledText size="sm" c="dimmed" {...props} />;

/** The first line of a list row. */
export const RowTitle = (props: StyledTextProps) => <StyledText size="sm" fw={600} {...props} />;

/** Small print, such as the details below a row title. */
export const Caption = (props: StyledTextProps) => <StyledText size="xs" c="dimmed" {...props} />;

/** The name of an item that has its own section. */
export const ItemTitle = (props: StyledTextProps) => <StyledText fw={600} long {...props} />;

/** Protocol text, such as an SMTP reply or a DNS record. */
export const MonoText = (props: StyledTextProps) => <StyledText size="xs" ff="monospace" long {...props} />;

/** One entry of a `DataList`. */
export function DataListEntry({ label, children }: { label: string; children: ReactNode }) {
  return (
    <DataList.Item>
      <DataList.ItemLabel>{label}</DataList.ItemLabel>
      <DataList.ItemValue className="sg-long">{children}</DataList.ItemValue>
    </DataList.Item>
  );
}

/** Validation errors, which screen readers announce as they appear. */
export function Problems({ problems }: { problems: readonly string[] }) {
  return problems.map((problem) => (
    <BodyText key={problem} c="var(--mantine-color-error)" role="alert">
      {problem}
    </BodyText>
  ));
}

export type Tone = 'good' | 'warn' | 'bad' | 'calm' | 'none';

interface StatusBadgeProps {
  readonly tone: Tone;
  /** Allows wrapping, for a full sentence. */
  readonly wraps?: boolean;
  readonly children: ReactNode;
}

/** A status as a coloured dot and a label, so that it does not rely on colour alone. */
export function StatusBadge({ tone, wraps = false, children }: StatusBadgeProps) {
  return (
    <span className="sg-mark" data-tone={tone} data-wraps={wraps || undefined}>
      {children}
    </span>
  );
}

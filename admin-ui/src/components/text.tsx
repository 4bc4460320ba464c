/** The text styles that recur on every page. */
import { Text, type TextProps } from '@mantine/core';
import type { ReactNode } from 'react';

interface StyledTextProps extends TextProps {
  /** Allows a line break anywhere, for addresses, URLs and fingerprints. */
  readonly long?: boolean;
  readonly children: ReactNode;
}

function StyledText({ long, ...props }: StyledTextProps) {
  return <Text className={long ? 'sg-long' : undefined} {...props} />;
}

/** Body text that may contain long unbroken strings. */
export const LongText = (props: StyledTextProps) => <StyledText size="sm" long {...props} />;

/** Secondary text, such as an explanation. */
export const Hint = (props: StyledTextProps) => <StyledText size="sm" c="dimmed" {...props} />;

/** The first line of a list row. */
export const RowTitle = (props: StyledTextProps) => <StyledText size="sm" fw={600} {...props} />;

/** Small print, such as the details below a row title. */
export const Caption = (props: StyledTextProps) => <StyledText size="xs" c="dimmed" {...props} />;

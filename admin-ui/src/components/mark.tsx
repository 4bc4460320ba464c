/** A coloured dot and a word: the state of a thing, readable without the colour. */
import type { ReactNode } from 'react';

export type Tone = 'good' | 'warn' | 'bad' | 'calm' | 'none';

interface StatusBadgeProps {
  readonly tone: Tone;
  /** A whole sentence, which may take several lines. */
  readonly wraps?: boolean;
  readonly children: ReactNode;
}

export function StatusBadge({ tone, wraps = false, children }: StatusBadgeProps) {
  return (
    <span className="sg-mark" data-tone={tone} data-wraps={wraps || undefined}>
      {children}
    </span>
  );
}

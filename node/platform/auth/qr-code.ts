/** A QR code as a picture for a page, drawn here: no service sees what is in it. */

/** An address of `data:`. The package is loaded when somebody needs it. */
export async function qrCodeImage(text: string): Promise<string> {
  const [{ generate }, { toSvgSource }] = await Promise.all([
    import('lean-qr'),
    import('lean-qr/extras/svg'),
  ]);
  const svg = toSvgSource(generate(text), { on: 'black', off: 'white', padX: 4, padY: 4 });
  return `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`;
}

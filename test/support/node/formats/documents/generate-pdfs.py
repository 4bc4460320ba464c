"""Writes forms, tables and pages with pictures as PDFs into the folder given."""
import os, random, subprocess, sys
from PIL import Image, ImageDraw
from reportlab import rl_config
from reportlab.lib.utils import ImageReader
from reportlab.pdfbase.pdfdoc import PDFArray, PDFDictionary, PDFName, PDFString
from reportlab.pdfgen.canvas import Canvas

os.chdir(sys.argv[1])
rl_config.useA85 = 0
WIDTH, HEIGHT = 595, 842
BSN = '111222333'
SENTENCE = 'Thank you for your order, which we will deliver in the course of next week, item'


def write(name, *pages, rotation=0):
    """Each page is a list of functions that draw on it."""
    pdf = Canvas(f'{name}.pdf')
    for page in pages:
        pdf.setPageRotation(rotation)
        for draw in page:
            pdf.setFont('Helvetica', 10)
            draw(pdf)
        pdf.showPage()
    pdf.save()


def text(x, y, string, size=10, mode=0):
    return lambda pdf: (pdf.setFont('Helvetica', size), pdf.drawString(x, y, string, mode=mode))


def right(x, y, string):
    return lambda pdf: pdf.drawRightString(x, y, string)


def prose(count, top=700, mode=0):
    return [text(60, top - 14 * line, f'{SENTENCE} {line}', mode=mode) for line in range(count)]


def field(x, y, value, name='Text1', **options):
    return lambda pdf: pdf.acroForm.textfield(name=name, value=value, x=x, y=y, width=110, height=16, **options)


def picture(image, x=0, y=0, width=WIDTH, height=HEIGHT):
    return lambda pdf: pdf.drawImage(ImageReader(image), x, y, width, height)


form = [text(60, 760, 'Name'), text(60, 740, 'BSN'), text(60, 720, 'Ward'), *prose(6, 680)]
write('field', [*form, field(150, 736, BSN)])
typed = {'Type': PDFName('Annot'), 'Subtype': PDFName('FreeText'), 'Rect': PDFArray([150, 736, 260, 752]), 'Contents': PDFString(BSN)}
write('typed', [*form, lambda pdf: pdf._addAnnotation(PDFDictionary(typed))])
write('flattened', [*form, text(150, 746, BSN)])
write('comb', [*form, *(text(150 + 18 * i, 740, digit) for i, digit in enumerate(BSN))])
write('comb-fields', [*form, *(field(150 + 18 * i, 736, digit, f'Text{i}') for i, digit in enumerate(BSN))])
write('blanks', [text(60, 740, f'Name {"_" * 20} BSN {"_" * 20} Phone {"_" * 20}'), *prose(6), text(235, 742, BSN)])
sideways = lambda pdf: pdf.transform(0, 1, -1, 0, 800, -20)
write('rotated', [sideways, *form, text(150, 740, BSN)], rotation=90)
write('above', [text(60, 760, 'Name'), text(200, 760, 'BSN'), *prose(6), field(200, 738, BSN)])
write('tooltip', [*prose(6), field(200, 400, BSN, tooltip='Your BSN')])

heading = [text(60, 760, 'Name'), text(160, 760, 'Phone'), text(260, 772, 'NHS'), text(260, 760, 'Number'), text(420, 760, 'Ward')]
write(
    'table',
    [*heading, text(60, 745, 'Ann'), text(160, 745, '555 0101'), right(380, 745, '4010232137'), text(420, 745, 'North'),
     text(60, 730, 'Bob'), right(380, 730, '4584715041'), text(420, 730, 'South'), text(60, 30, 'Page 1')],
    [text(60, 760, 'Cy'), right(380, 760, '4408575054'), text(60, 745, 'Di'), right(380, 745, '4309670288'), text(420, 745, 'East')],
)
column = ['We enclose the discharge', 'letter with the diag-', 'nosis. Pay to NL91 ABNA', '0417 1643 00 next week.']
write('columns', [*(text(60, 700 - 12 * i, line) for i, line in enumerate(column)), *(text(320, 700 - 12 * i, 'Other news') for i in range(4))])
write('long', [text(20 + 45 * (i % 12), 820 - 0.5 * (i // 12), f'cell {i}', 0.4) for i in random.Random(1).sample(range(18_000), 18_000)])

write('letter', prose(30, 650))
subprocess.run(['pdftoppm', '-gray', '-r', '100', '-singlefile', 'letter.pdf', 'letter'], check=True)
scan = Image.open('letter.pgm')
scan.save('scan.jpg')
noise = lambda size: Image.frombytes('L', size, random.Random(1).randbytes(size[0] * size[1]))
grainy = Image.blend(scan, noise(scan.size), 0.4)
photo = Image.blend(noise((6, 8)).resize((420, 594), Image.BICUBIC), noise((420, 594)), 0.35)
chart = Image.new('L', (800, 500), 255)
for bar in range(6):
    ImageDraw.Draw(chart).rectangle((60 + 120 * bar, 400 - 50 * bar, 130 + 120 * bar, 450), fill=90)
    ImageDraw.Draw(chart).text((70 + 120 * bar, 460), f'Year {bar}', fill=0)
letterhead = Image.new('L', scan.size, 255)
letterhead.paste(scan.crop((0, 250, scan.width, 330)), (0, scan.height - 90))
letterhead.paste(60, (0, 0, scan.width, 100))

footer = [text(30, 12 + 9 * line, f'{SENTENCE} {line}', 7) for line in range(4)]
stamp = text(200, 400, 'RECEIVED', 40)


def tiles(columns, rows):
    width, height = scan.width // columns, scan.height // rows
    return [
        picture(scan.crop((x * width, y * height, (x + 1) * width, (y + 1) * height)),
                x * WIDTH / columns, HEIGHT - (y + 1) * HEIGHT / rows, WIDTH / columns, HEIGHT / rows)
        for x in range(columns) for y in range(rows)
    ]


write('scan-with-footer', [picture('scan.jpg'), *footer])
outlines = ' '.join(f'{60 + n % 80 * 6} {700 - n // 80 * 8} m {64 + n % 80 * 6} {706 - n // 80 * 8} l' for n in range(6000))
write('outlines-with-footer', [lambda pdf: pdf.addLiteral(f'{outlines} S'), *footer])
write('scan-with-stamp', [picture('scan.jpg'), stamp, *footer])
write('scan-with-note', [picture('scan.jpg'), *prose(4, 300)])
write('grainy-scan-with-stamp', [picture(grainy), stamp, *footer])
write('scan-in-strips', [*tiles(1, 146), *footer])
write('scan-in-tiles', [*tiles(5, 7), stamp, *footer])
write('scan-below-note', [*prose(5, 780), picture('scan.jpg', 100, 150, 340, 480)])
write('scan-on-letterhead', [picture(letterhead), *prose(14, 740), picture('scan.jpg', 100, 90, 300, 425)])
write('scan-in-report', *[prose(20)] * 9, [*prose(5, 780), picture('scan.jpg', 100, 150, 340, 480)])
write('card-after-letter', prose(20), [picture(scan.crop((60, 250, 400, 460)), 60, 600, 240, 150)])
write('photo-after-letter', prose(20), [picture(photo, 60, 300, 300, 420)])
write('stamp', [stamp])
scan.point(lambda shade: 255 * (shade > 160)).convert('1').save('fax.pdf', resolution=100)

write('text-layer', [picture('scan.jpg'), *prose(30, 650, mode=3)])
misread = [text(60, 650 - 14 * line, 'Tbank yon f0r y0ur 0rcler, wbicb vve vvill cleliver in tbe c0urse 0f next vveek') for line in range(30)]
write('transparent-text-layer', [picture('scan.jpg'), lambda pdf: pdf.setFillAlpha(0), *misread])
write('text-layer-under-scan', [*misread, picture('scan.jpg')])
write('text-layer-on-pasted-scan', [picture('scan.jpg', 40, 200, 420, 500), *prose(30, 650, mode=3)])
write('text-on-background', [picture(photo), *prose(30, 650), text(60, 100, 'Hidden', mode=3)])
watermark = Image.new('LA', scan.size, (255, 0))
watermark.paste((200, 90), (200, 400, 600, 600))
watermark.save('watermark.png')
watermarked = [*prose(30, 650), lambda pdf: pdf.drawImage('watermark.png', 0, 0, WIDTH, HEIGHT, mask='auto')]
write('watermark', *[watermarked] * 4)
write('scan-after-watermarks', *[watermarked] * 4, [*prose(30, 650), picture('scan.jpg')])
write('scan-under-text', [picture('scan.jpg'), *misread])
write('tiles-under-text', [*tiles(5, 7), *prose(30, 650)])
write('cover', [picture(photo), text(60, 600, 'Annual report', 36)], prose(20))
write('cover-beside-title', [picture(photo, 60, 60, 475, 400), text(60, 600, 'Annual report', 36)], prose(20))
write('slides', *[[picture(photo), text(60, 780, f'Topic {slide}', 28)] for slide in range(3)])
write('letterhead', [picture(letterhead), text(60, 600, 'Kind regards')])
write('figures', *[prose(20)] * 7, *[[picture(chart, 60, 400, 475, 297), text(60, 380, 'Figure: orders per year')]] * 2)
write('footer-picture', [*prose(2), picture(scan.crop((60, 250, 660, 330)), 60, 20, 475, 63)])
write('strip', [*prose(12, 780), picture(scan.crop((60, 250, 660, 330)), 60, 400, 210, 28)])
desk = Image.new('L', (1200, 900), 200)
desk.paste(scan.crop((60, 250, 660, 350)), (300, 400))
write('sparse-print', [*prose(12, 780), picture(desk, 60, 300, 320, 240)])
screenshot = [*prose(12, 780), picture(scan.crop((60, 250, 660, 400)), 60, 400, 400, 100)]
write('screenshot', screenshot)
write('screenshot-in-report', *[prose(20)] * 8, screenshot)
scan.crop((60, 250, 660, 400)).save('screenshot.jpg')
write('jpeg-screenshot', [*prose(12, 780), picture('screenshot.jpg', 60, 400, 400, 100)])
write('scan-with-long-footer', [picture('scan.jpg'), *(text(30, 4 + 4 * line, f'{SENTENCE} {line}', 4) for line in range(18))])

logo = picture(scan.crop((60, 250, 460, 330)), 60, 760, 250, 50)
rows = scan.crop((60, 270, 420, 400))
report = [[logo, *prose(20)]] * 12
write('logo-in-report', *report)
write('rows-in-report', *report, [logo, *prose(20), picture(rows, 60, 200, 144, 52)])
write('rows-in-place-of-logo', *report, [picture(scan.crop((60, 290, 460, 370)), 60, 760, 250, 50), *prose(20)])
inline = f'q 144 0 0 52 60 200 cm BI /W {rows.width} /H {rows.height} /CS /G /BPC 8 /F /AHx ID {rows.tobytes().hex()}> EI Q'
write('inline-rows-in-report', *report, [logo, *prose(20), lambda pdf: pdf.addLiteral(inline)])
write('inline-rows-in-place-of-logo', [picture(scan.crop((60, 250, 420, 380)), 60, 200, 144, 52), *prose(20)], [*prose(20), lambda pdf: pdf.addLiteral(inline)])
screen = Image.new('L', (2400, 1600), 'white')
screen.paste(rows, (40, 40))
write('rows-on-empty-screen', [*prose(20), picture(screen, 60, 100, 300, 200)])
ultrasound = photo.resize((900, 600))
ultrasound.paste(rows, (0, 0))
write('print-in-photo', [*prose(20), picture(ultrasound, 60, 100, 300, 200)])


def chart(offset):
    image = Image.new('L', (1200, 800), 'white')
    image.paste(scan.crop((60, 250, 660, 400)), (offset, 0))
    return image


write('slides-with-print', prose(20), prose(20), *[[text(60, 780, f'Topic {n}', 28), picture(chart(n), 20, 300, 560, 373)] for n in range(2)])
write('rows-on-photo', [*prose(20), picture(photo, 60, 100, 300, 200), picture(rows, 70, 110, 144, 52)])


def crop(offset):
    def draw(pdf):
        pdf.addLiteral('q 60 200 144 52 re W n')
        picture(scan.crop((60, 250, 420, 510)), 60, 200 - offset, 144, 104)(pdf)
        pdf.addLiteral('Q')

    return [*prose(8), draw]


write('two-crops', crop(0), crop(52))
write('rows-on-background', [picture(letterhead), *prose(35, 740), picture(rows, 60, 150, 144, 52)])
write('figures-in-report', *[[*prose(20), picture(scan.crop((60, 250 + n, 460, 330 + n)), 60, 20, 250, 50)] for n in range(10)])
write('jpeg-in-report', *[prose(20)] * 8, [*prose(12, 780), picture('screenshot.jpg', 60, 400, 160, 40)])
write('long-report', *[[logo, *prose(40)]] * 9)
write('rows-in-long-report', *[[logo, *prose(40)]] * 8, [logo, *prose(40), picture(rows, 60, 60, 144, 52)])
icon = picture(photo.resize((60, 60)), 500, 780, 40, 40)
stationery = [[picture(letterhead), icon, *prose(40)]] * 9
write('long-report-on-stationery', *stationery)
write('screenshot-in-long-report', *stationery, [*prose(30), picture('screenshot.jpg', 60, 140, 400, 100)])
write('letter-on-stationery', [picture(letterhead), *prose(40)])
subprocess.run(['pdfunite', *['letter-on-stationery.pdf'] * 9, 'merged-letters.pdf'], check=True)
write('scan-in-place-of-stationery', *stationery, [picture('scan.jpg'), icon, *prose(40)])
write('screenshot-on-stationery', [picture(letterhead), *prose(20), picture(scan.crop((60, 250, 560, 600)), 60, 150, 320, 224)])
write('inline-rows-in-long-report', *[[logo, *prose(40)]] * 8, [logo, *prose(40), lambda pdf: pdf.addLiteral(inline)])
write('emblem-in-report', *[[*prose(8), picture(photo, 200, 300, 150, 150)]] * 9)
write('jpeg-screenshot-in-report', *[prose(8)] * 8, [*prose(8), picture('screenshot.jpg', 60, 400, 400, 100)])
thumbnails = [picture(photo.resize((60, 60)), 20 + 140 * (n % 4), 200 + 120 * (n // 4), 125, 105) for n in range(16)]
write('screenshot-after-photos', [*prose(8, 810), *thumbnails, picture(scan.crop((60, 250, 560, 400)), 60, 125, 210, 60)])
lines_under_text = [picture('screenshot.jpg', 60, 500, 400, 100), *prose(30, 650)]
write('screenshot-under-text', lines_under_text)
write('screenshot-under-text-in-report', *[prose(20)] * 8, lines_under_text)
write('pasted-scan-under-text', [picture('scan.jpg', 40, 200, 420, 500), *misread])
few_lines = letterhead.copy()
few_lines.paste(scan.crop((60, 270, 660, 370)), (60, 400))
write('lines-on-stationery', [picture(few_lines), *prose(40)])
write('small-watermark', *[[picture('watermark.png', 100, 300, 300, 300), *prose(40)]] * 9)
stored_rows = [picture(scan.crop((60, 250, 420, 380)), 60, 60, 144, 52), *prose(40)]
late_inline = inline.replace('60 200 cm', '60 60 cm')
write('late-inline-rows-in-place-of-logo', *[stored_rows] * 8, [*prose(40), lambda pdf: pdf.addLiteral(late_inline)])

panel = Image.new('L', (200, 280), 245)
panels = [picture(panel), picture(panel, 20, 420, 330, 300), picture(panel.rotate(90), 100, 480, 470, 200)]
write('rows-on-panels', *[prose(5)] * 8, [*panels, picture(rows, 380, 560, 180, 65), *prose(14, 665)])
write('logo-on-panel', [*prose(8), picture(panel, 60, 60, 250, 250), picture(rows.crop((0, 0, 360, 100)), 70, 70, 90, 25)])
rows_as_logo = [picture(panel), picture(photo, 60, 100, 180, 65), picture(rows, 60, 760, 180, 65), *prose(35, 740)]
write('rows-in-place-of-detail', rows_as_logo, *[prose(20)] * 7, [*prose(20), picture(rows, 60, 100, 180, 65)])
write('stationery-under-less-text', *[[picture(few_lines), *prose(40)]] * 8, [picture(few_lines), *(text(60, 700 - 8 * line, f'{SENTENCE} {line}', 5) for line in range(4))])
# The last page shows a picture from the first page where the pages between have another one.
emblem_page = [*prose(8), picture(photo, 60, 400, 400, 100)]
later_pages = [*[emblem_page] * 7, [*prose(8), picture('screenshot.jpg', 60, 400, 400, 100)]]
write('logo-in-place-of-emblem', [*emblem_page, picture('screenshot.jpg', 60, 735, 400, 100)], *later_pages)
write('thumbnail-in-place-of-emblem', [*emblem_page, picture('screenshot.jpg', 60, 200, 60, 15)], *later_pages)
write('stretched-in-place-of-emblem', [*emblem_page, picture('screenshot.jpg', 60, 200, 30, 30)], *later_pages)
write('thumbnail-in-place-of-stationery', [*emblem_page, picture('scan.jpg', 60, 200, 42, 60)], *stationery, [picture('scan.jpg'), icon, *prose(40)])
coarse = Image.new('L', scan.size, 255)
coarse.paste(scan.crop((60, 255, 480, 285)), (60, 400))
joined = [picture(coarse.resize((413, 584), Image.LANCZOS), 0, 0, WIDTH, 640), picture(panel.resize((20, 40)), 0, 640, 100, 202)]
write('strip-beside-background', [*joined, picture(Image.new('L', (1000, 100), 200), 200, 720, 200, 20), *prose(35, 600)])

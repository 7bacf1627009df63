using System.Globalization;
using System.Text;
using Eos.Kv;

namespace Eos.Tests.Unit.Kv;

public class ScanCursorTests
{
    private readonly SortedSet<string> _keys = new(Enumerable.Range(0, 250_000).Select(NameOf), StringComparer.Ordinal);

    [Fact]
    public void The_member_that_issued_a_cursor_resumes_at_its_key_even_if_the_key_was_deleted()
    {
        var cursors = new ScanCursors();
        var number = cursors.Issue(Bytes("200000"));
        Assert.InRange(number, 1UL, (1UL << 53) - 1);
        _keys.Remove("200000");
        Assert.Equal("200000", Text(cursors.Find(number, _ => throw new InvalidOperationException("it reads again"))));
    }

    [Fact]
    public void Another_member_finds_the_key_and_reads_a_bounded_number_of_rows_at_a_time()
    {
        var number = new ScanCursors().Issue(Bytes("240000"));
        var other = new ScanCursors();
        var read = 0;
        var asked = 0;
        ReadOnlyMemory<byte>? found;
        do
        {
            read = 0;
            found = other.Find(number, Rows);
            Assert.InRange(read, 1, ScanCursors.MaxSearched);
            asked++;
        } while (found is null);
        Assert.Equal(("240000", 3), (Text(found), asked));

        IEnumerable<KvRow> Rows(ReadOnlyMemory<byte> from)
        {
            foreach (var row in From(from))
            {
                read++;
                yield return row;
            }
        }
    }

    [Fact]
    public void On_another_member_the_scan_restarts_if_the_key_was_deleted()
    {
        var number = new ScanCursors().Issue(Bytes("000700"));
        _keys.RemoveWhere(key => string.CompareOrdinal(key, "000700") >= 0);
        Assert.Equal("", Text(new ScanCursors().Find(number, From)));
    }

    [Fact]
    public void Abandoned_cursors_are_evicted()
    {
        var cursors = new ScanCursors();
        var first = cursors.Issue(Bytes("000001"));
        for (var i = 0; i < 1000; i++)
            cursors.Issue(Bytes(new string('x', 10_000) + i));
        var isRead = false;
        Assert.Equal("000001", Text(cursors.Find(first, from =>
                {
                    isRead = true;
                    return From(from);
                })));
        Assert.True(isRead);
    }

    private static string NameOf(int number) => number.ToString("d6", CultureInfo.InvariantCulture);

    private IEnumerable<KvRow> From(ReadOnlyMemory<byte> from) =>
        (from.IsEmpty ? _keys : _keys.GetViewBetween(Text(from), "~")).Select(key => new KvRow(Bytes(key), default));

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.ASCII.GetString(bytes!.Value.Span);
}

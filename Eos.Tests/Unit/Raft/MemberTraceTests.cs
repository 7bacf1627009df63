using Eos.Raft;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests the record that each member keeps of the persisted state of its peers.</summary>
public class MemberTraceTests
{
    private static readonly MemberId Member = new("host1:2552");
    private readonly MemberTraces _traces = new([], (_, _) => { });

    private static MemberTrace Trace(ulong term, ulong last, string folder = "f1") =>
        new(folder, Epoch: 1, new Term(term), new LogPosition(new Term(term), new LogIndex(last)));

    [Fact]
    public void An_outdated_hello_is_neither_rejected_nor_recorded()
    {
        _traces.Record(Member, Trace(4, 20), epoch: 1);
        var late = Trace(3, 14);
        Assert.Null(_traces.Validate(Member, late, isMet: true, _traces.Find(Member)));
        _traces.Record(Member, late, epoch: 1);
        Assert.Equal(Trace(4, 20), _traces.Find(Member));
    }

    [Theory]
    [InlineData(3, 20, "f1", "had reached term 4")]
    [InlineData(4, 14, "f1", "had entry 20")]
    [InlineData(4, 20, "f2", "replaced by a different one")]
    public void A_restarted_member_is_rejected_if_its_term_or_log_regressed_or_its_folder_changed(
        ulong term,
        ulong last,
        string folder,
        string why
    )
    {
        _traces.Record(Member, Trace(4, 20), epoch: 1);
        var told = _traces.Validate(Member, Trace(term, last, folder), isMet: false, _traces.Find(Member));
        Assert.Contains(why, told, StringComparison.Ordinal);
    }
}

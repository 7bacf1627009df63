using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share leave ID|PATH</c>. A share with the caller is removed. One with a team stays for the others.
/// </summary>
internal sealed class LeaveShareOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var entry = default(SharedEntry?);
        if (Admin.Word(0).StartsWith('/'))
        {
            var (found, end) = await FindArgumentAsync();
            if (end is not null)
                return end;
            entry = EntryOf(found);
        }

        return await ChangeSharesAsync(now => Leave(now, entry))
            ?? new Report(Op, [], [$"success: left {Admin.Word(0)}"]);
    }

    private Revision Leave(InstanceState instance, SharedEntry? entry)
    {
        var table = ShareTable.Of(instance);
        var shares = table.With(Who, Facts.Now).FindAll(share => share.Entry == entry || share.Id == Admin.Word(0));
        if (shares.Count == 0)
            return Revision.Refuse(
                Errno.NoEntry,
                $"{PlainText.OneLine(Admin.Word(0))}: you have received no such share; see 'eos share ls'"
            );

        var withTeams = shares.FindAll(share => share.Kind == ShareKind.Team);
        var note = ShareLog.Describe("leave", shares, Who, Admin.Users);
        var revision = Revision.None with { Note = note };
        foreach (var id in withTeams.Select(share => share.Id))
            revision = revision.And(ShareTable.LeftSection, id, string.Join(' ', table.LeftBy[id].Append(Who.Uid)));
        return ShareRemoval.AddTo(revision, [.. shares.Except(withTeams)], instance, Facts);
    }
}

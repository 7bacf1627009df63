using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share ls [PATH] [--all]</c>, which lists the caller's shares and those with the caller. For a path, a
/// user who may share it also sees the shares of others.
/// </summary>
internal sealed class ListSharesOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    /// <summary>A place in the listing, which has the caller's own shares first, then is sorted by path.</summary>
    private readonly record struct Position(bool IsOfOther, string Path, string Id) : IComparable<Position>
    {
        public static Position? Parse(string cursor) =>
            cursor.Split(' ', 3) switch
            {
                [""] => new Position(IsOfOther: false, "", ""),
                [var group, var id, var path] => new Position(group == "other", path, id),
                _ => null,
            };

        public int CompareTo(Position other)
        {
            if (IsOfOther != other.IsOfOther)
                return IsOfOther.CompareTo(other.IsOfOther);
            return Path != other.Path ? string.CompareOrdinal(Path, other.Path) : string.CompareOrdinal(Id, other.Id);
        }

        public override string ToString() => $"{(IsOfOther ? "other" : "own")} {Id} {Path}";
    }

    protected override async Task<IFinal> RunAsync()
    {
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "share ls: a token does not allow listing shares");
        if (Admin.Has("all") && !Caller.IsPrivileged)
            return Refuse(Errno.NotPermitted, "share ls: only administrators can list the shares of all users");
        if (Position.Parse(Admin.Request.Cursor) is not { } after)
            return Refuse(Errno.Invalid, $"'{PlainText.OneLine(Admin.Request.Cursor)}' is not a position of a share");

        var table = ShareTable.Of(Facts.Instance());
        if (Admin.Word(0).Length > 0)
        {
            var (found, end) = await FindArgumentAsync();
            if (end is not null)
                return end;
            var seesAll = Admin.Has("all") || Decide(EntryAction.AddShare, found).IsAllowed;
            var ofEntry = table.OfEntry(EntryOf(found)).Where(one => seesAll || IsOwn(one) || IsWithCaller(one));
            return await ListPartAsync(ofEntry.OrderBy(PositionOf), after);
        }

        var others = Admin.Has("all") ? table.FromPath(after.IsOfOther ? after.Path : "") : FindReceived(table);
        var own = table.OwnedBy(Who.Uid).OrderBy(PositionOf);
        return await ListPartAsync(own.Concat(others.Where(share => !IsOwn(share))), after);
    }

    private bool IsOwn(Share share) => share.Owner == Who.Uid;

    private Position PositionOf(Share share) => new(!IsOwn(share), share.Path, share.Id);

    private IEnumerable<Share> FindReceived(ShareTable table) =>
        table
            .ReceivedBy(ShareKind.User, Who.Uid)
            .Concat(Who.Gids.Distinct().SelectMany(gid => table.ReceivedBy(ShareKind.Team, gid)))
            .Where(IsWithCaller)
            .OrderBy(PositionOf);

    /// <summary>Finds only the entries of the requested part, because each part is a request of its own.</summary>
    /// <remarks>A client of an earlier release sends no cursor, but the number of shares that it has passed.</remarks>
    private async Task<Report> ListPartAsync(IEnumerable<Share> sorted, Position after)
    {
        var request = Admin.Request;
        var current = sorted.Where(share => !share.HasExpired(Facts.Now));
        var rest =
            request.Cursor.Length > 0
                ? current.SkipWhile(share => PositionOf(share).CompareTo(after) <= 0)
                : current.Skip((int)Math.Min(request.From, int.MaxValue));

        var page = new ReportPage(request with { AcceptsCursor = true });
        var listed = new List<(Position Shown, AdminRecord Record)>();
        foreach (var share in rest)
        {
            var state = MatchesText(share) ? await FindStateAsync(share) : (State?)null;
            Context.NoteProgress();
            var isListed = state is { } known && (known.Path is not null || IsOwn(share) || Admin.Has("all"));
            var record = isListed ? RecordOf(share, state!.Value) : null;
            if (Admin.Has("created"))
                record = record?.Add("created", (ulong)share.Created);
            page.Add($"{PositionOf(share)}", record);
            if (page.IsFull)
                break;
            if (record is not null)
                listed.Add((PositionOf(share) with { Path = $"{state!.Value.Path}" }, record));
        }

        return page.ToReport() with
        {
            Records = [.. listed.OrderBy(one => one.Shown).Select(one => one.Record)],
            Next = page.IsFull ? request.From + (ulong)page.Visited : 0,
        };
    }

    /// <summary>The search is in the path at the time of sharing, because the current one takes lookups.</summary>
    private bool MatchesText(Share share) =>
        ReportPage.Matches(
            Admin.Request,
            share.Path,
            Admin.Users.User(share.Owner),
            RecipientOf(share),
            $"{share.Kind}"
        );
}

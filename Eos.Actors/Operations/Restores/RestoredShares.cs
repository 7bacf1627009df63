using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Compares the shares that an entry had in a snapshot with those that it has today.</summary>
internal sealed class RestoredShares(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    private const int MaxNamed = 20;

    private ShareTable Table => field ??= ShareTable.Of(Facts.Instance());

    private ILookup<SharedEntry, Share> Ended => field ??= Table.Ended.ToLookup(share => share.Entry);

    /// <summary>Returns null for a missing entry, and for a file that was never shared.</summary>
    public static SharedEntry? EntryOf(EntryState kind, ulong? id) =>
        id is { } known ? new(!kind.IsDirectory, known) : null;

    /// <summary>Checks whether there is any share that a restore could have to mention.</summary>
    public bool MayApply(bool isExact) => isExact ? !Table.IsEmpty || Ended.Count > 0 : Table.OwnedBy(Who.Uid).Any();

    /// <summary>Returns the caller's shares that give no access only because their entry is deleted.</summary>
    public async Task<ImmutableArray<FormerShare>> FindFormerAsync(SharedEntry? entry)
    {
        var own = Table.OfEntry(entry).Where(share => share.Owner == Who.Uid && !share.HasExpired(Facts.Now)).ToList();
        return own.Count > 0 && await IsDeletedAsync(entry!.Value) ? [.. own.Take(MaxNamed).Select(Name)] : [];
    }

    public async Task<bool> IsDeletedAsync(SharedEntry entry)
    {
        foreach (var spot in await ShareLocations.ReadAsync(Context, entry))
        {
            if (await AscendAsync(spot.Directory, []) is { } parent && !IsRemovedForHolders(parent.Child(spot.Name)))
                return false;
        }

        return true;
    }

    /// <summary>Names the shares of that time that have ended, and those that the entry has got since.</summary>
    public RestoreItem Describe(RestoreItem item, SharedEntry? then, SharedEntry? today, TreeSnapshot snapshot)
    {
        var time = snapshot.CreatedAt;
        var earlier = SharesOf(then)
            .Where(share => share.Created <= time && (share.Expires == 0 || share.Expires > time))
            .ToList();
        var current = SharesOf(today).Where(share => !share.HasExpired(Facts.Now));
        var newer = current.Except(earlier).ToList();
        var notes = earlier
            .Except(current)
            .Select(Name)
            .Except(item.FormerShares)
            .Select(share => $"{share.Description} has ended, and is not revived")
            .Concat(newer.Select(share => $"{Name(share).Description} is newer, and stays"))
            .ToList();
        return item with
        {
            Note = string.Join("; ", notes.Take(MaxNamed)) + (notes.Count > MaxNamed ? "; and more" : ""),
            Widens = item.Widens || (newer.Count > 0 && (item.IsDirectory || item.Action == RestoreAction.Copy)),
        };
    }

    /// <summary>Names those who use an entry through its own shares, or returns an empty string.</summary>
    public string NameRecipients(EntryState live) =>
        NameRecipients(Table.OfEntry(EntryOf(live, live.IsDirectory ? live.Inode : live.File!.ShareId)));

    /// <summary>Names the recipients of shares. Only root and a share's owner may know who they are.</summary>
    public string NameRecipients(IEnumerable<Share> shares)
    {
        var names = shares.Where(share => !share.HasExpired(Facts.Now)).Select(NameOne).Distinct().ToList();
        return string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? " and more" : "");

        string NameOne(Share share) =>
            !Caller.IsRoot && share.Owner != Who.Uid ? $"those with whom {Facts.Users().User(share.Owner)} shares it"
            : share.Kind == ShareKind.Link ? "anyone with a link"
            : Name(share).Recipient;
    }

    private IEnumerable<Share> SharesOf(SharedEntry? entry) =>
        entry is { } known
            ? Table.OfEntry(known).Concat(Ended[known]).Where(share => Caller.IsRoot || share.Owner == Who.Uid)
            : [];

    private FormerShare Name(Share share) =>
        new(
            share.Id,
            share.Kind switch
            {
                ShareKind.User => Facts.Users().User(share.With),
                ShareKind.Team => Facts.Users().Group(share.With),
                _ => "",
            }
        );
}

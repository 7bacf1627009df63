using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share add</c>. Sharing an entry again with the same user or team replaces the earlier share's options.
/// The record is stored last, so an interrupted command gives nobody access.
/// </summary>
internal sealed class AddShareOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    private static readonly TimeSpan DefaultLinkLifetime = TimeSpan.FromDays(28),
        MaxLinkLifetime = TimeSpan.FromDays(90),
        MaxLifetime = TimeSpan.FromDays(36_500);

    protected override async Task<IFinal> RunAsync()
    {
        var (recipient, end) = FindRecipient();
        if (end is not null)
            return end;
        (var expires, end) = FindExpiry(recipient.Kind);
        if ((end ?? ValidateRecipient(recipient.Kind, recipient.Id)) is { } invalid)
            return invalid;
        (var found, end) = await FindArgumentAsync();
        if ((end ?? ValidateEntry(found)) is { } denied)
            return denied;

        var id = Passwords.DigestOf($"{Op}")[..ShareLink.IdLength];
        var entry = EntryOf(found) ?? new(IsFile: true, ((FoundFile)found).Record.Id.Value);
        var path = $"{found.Path}";
        var share = new Share(id, Who.Uid, entry, recipient.Kind, recipient.Id, Admin.Has("write"), expires)
        {
            Created = Facts.Now.Seconds,
            Path = path.Length > Share.MaxPathLength ? $"...{path[^Share.MaxPathLength..]}" : path,
        };
        if (await PrepareAsync(found, share) is { } failed)
            return failed;
        if (await FindStateAsync(share) is not { Path: not null } state)
            return HasNoAccess(found.Path);

        var stored = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, now => Store(now, share)));
        if (stored is not InstanceProtocol.Changed { State: var instance })
            return stored is InstanceProtocol.NotChanged not
                ? Refuse(not.Refusal)
                : new Unknown(Op, "the metadata store does not respond");

        var opener = new TreeOpener(Admin.Request.Head, Who, Facts, Context) { Handling = PrivateHandling.FindFirst };
        await opener.RunAsync(found.Path);
        var record = RecordOf(FindSame(instance, share) ?? share, state);
        return new Report(Op, [record], [.. Describe(record, share), .. NoteOf(opener, found.Path)]);
    }

    private Refused HasNoAccess(EosPath path) =>
        Refuse(Errno.NotPermitted, $"{path}: you can share only what you can read without a share");

    private Refused? ValidateRecipient(ShareKind kind, uint id) =>
        kind switch
        {
            ShareKind.Link when Admin.Has("write") => Refuse(
                Errno.Invalid,
                "a link is read-only; for uploads by outsiders use 'eos token'"
            ),
            ShareKind.Link when !ShareLinks.AreEnabled(Facts) => Refuse(
                Errno.AccessDenied,
                "links are disabled: space.token.generation is 0"
            ),
            ShareKind.User when id == Who.Uid => Refuse(Errno.Invalid, "you cannot share with yourself"),
            _ => null,
        };

    /// <returns>The expiry time in Unix seconds, or 0 if there is none.</returns>
    private Result<long> FindExpiry(ShareKind kind)
    {
        var isLink = kind == ShareKind.Link;
        if (!Admin.Has("expires"))
            return isLink ? (Facts.Now + DefaultLinkLifetime).Seconds : 0;

        var (text, max) = (Admin.Option("expires"), isLink ? MaxLinkLifetime : MaxLifetime);
        if (LongSpan.Parse(text) is not { Ticks: > 0 } lifetime)
            return Refuse(
                Errno.Invalid,
                $"--expires takes a duration such as 12h or 30d, not '{PlainText.OneLine(text)}'"
            );
        return lifetime <= max
            ? (Facts.Now + lifetime).Seconds
            : Refuse(
                Errno.Invalid,
                $"--expires can be at most {max.Days}d{(isLink ? " for a link" : "")}, but is {text}"
            );
    }

    private Refused? ValidateEntry(FoundEntry found)
    {
        var path = found.Path;
        if (path.Role == EntryRole.HardLinkTarget)
            return Refuse(Errno.NotSupported, $"{Admin.Word(0)}: has hard links; share its directory instead");
        if (
            path.IsRoot
            || IsRemovedForHolders(path)
            || path.Role.IsUnfinished()
            || path.Role == EntryRole.VersionDirectory
        )
            return Refuse(Errno.Invalid, $"{path}: the root directory, versions and deleted entries cannot be shared");
        if (Decide(EntryAction.AddShare, found).Denial is { } denied)
            return Refuse(denied, path);
        var write = found is FoundFile ? EntryAction.Touch : EntryAction.ChangeDirectory;
        return Admin.Has("write") && !Decide(write.WithoutLocks, found).IsAllowed
            ? Refuse(Errno.NotPermitted, $"{path}: you cannot write it, so you cannot share it with --write")
            : null;
    }

    /// <summary>Sets the attributes that a share needs on its entry. They give no other user access.</summary>
    private async Task<IFinal?> PrepareAsync(FoundEntry found, Share share)
    {
        if (found is FoundFile file)
            return file.Record.ShareId is null
                ? await SetAsync(found.Path, file.Parent, file.Entry.Name, AttributeKeys.ShareId, $"{share.Entry.Id}")
                : null;

        // Outside POSIX trees, only a marked directory passes the mark on to new subdirectories.
        var directory = ((FoundDirectory)found).Record;
        if (
            !directory.IsPosix()
            && PrivateEntries.IsPrivate(directory.Mode, directory.Attributes)
            && await SetAsync(found.Path, directory.Id, "", PrivateEntries.InheritedKey, "1") is { } failed
        )
            return failed;
        return
            share.IsWritable
            && !Who.IsRoot
            && await new MovedTree(Facts, Context).SetShareOwnerAsync(found.Path, directory.Id, Who.Uid) is { } error
            ? Refuse(error)
            : null;
    }

    private async Task<IFinal?> SetAsync(EosPath path, DirectoryId directory, string name, string key, string value)
    {
        var reply = await Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(new DirectoryProtocol.SetAttributes(directory, call, name, NoOptions.Add(key, value), [], false))
        );
        Facts.Cache.Forget(directory);
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, path);
    }

    private static Share? FindSame(InstanceState instance, Share share) =>
        ShareTable
            .Of(instance)
            .All.FirstOrDefault(other =>
                share.Kind != ShareKind.Link
                && (other.Owner, other.Entry, other.Kind, other.With)
                    == (share.Owner, share.Entry, share.Kind, share.With)
            );

    /// <summary>Stores the share, and removes those that have expired or whose owner was removed.</summary>
    private Revision Store(InstanceState instance, Share share)
    {
        var id = FindSame(instance, share)?.Id ?? share.Id;
        var hasEnded = ShareTable
            .Of(instance)
            .All.Where(other => other.Id != id)
            .ToLookup(other =>
                other.HasExpired(Facts.Now) || AccountTable.Of(instance).User(other.Owner) is { IsRemoved: true }
            );
        if (hasEnded[false].Count(other => other.Owner == share.Owner) >= ShareTable.MaxPerOwner)
            return Revision.Refuse(
                Errno.QuotaExceeded,
                $"a user can have at most {ShareTable.MaxPerOwner} shares; remove some with 'eos share rm'"
            );
        if (hasEnded[false].Count() >= ShareTable.MaxShares)
            return Revision.Refuse(Errno.QuotaExceeded, $"an instance can have at most {ShareTable.MaxShares} shares");
        var added = Revision.Set(ShareTable.Section, id, share.Write()) with { Note = $"share add {id} by {Who.Name}" };
        return ShareRemoval.AddTo(added, [.. hasEnded[true]], instance, Facts);
    }

    private static IEnumerable<string> Describe(AdminRecord record, Share share)
    {
        var field = record.Pairs.ToDictionary(pair => pair.Key, pair => pair.Value);
        var until =
            share.Expires == 0
                ? ""
                : DateTimeOffset
                    .FromUnixTimeSeconds(share.Expires)
                    .ToString("' until 'yyyy-MM-dd HH:mm' UTC'", CultureInfo.InvariantCulture);
        var how =
            share.Kind == ShareKind.Link
                ? "by link"
                : $"with {field["with"]} for {(share.IsWritable ? "writing" : "reading")}";
        yield return $"success: shared {field["path"]} {how}{until} (share {field["id"]})";
        if (share.Kind == ShareKind.Link)
            yield return field["url"];
    }
}

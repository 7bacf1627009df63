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
/// The record is stored last, so an interrupted command gives nobody access. <c>share resume PATH ID</c> moves a share
/// whose entry is deleted to another one.
/// </summary>
internal sealed class AddShareOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    private static readonly TimeSpan DefaultLinkLifetime = TimeSpan.FromDays(28),
        MaxLinkLifetime = TimeSpan.FromDays(90),
        MaxLifetime = TimeSpan.FromDays(36_500);

    /// <summary>
    /// Whether a password or an upload limit is requested. Clients then omit the option <c>link</c>, so that a gateway
    /// that does not know these options fails instead of creating an open link.
    /// </summary>
    private bool HasLinkOptions => Admin.Has("password") || Admin.Has("upload");

    private ulong UploadLimit => ByteCount.Parse(Admin.Option("upload")) ?? 0;

    protected override async Task<IFinal> RunAsync()
    {
        var (terms, end) = Admin.Request.Verb == "resume" ? await FindFormerAsync() : ReadTerms();
        if ((end ?? ValidateRecipient(terms)) is { } invalid)
            return invalid;
        (var found, end) = await FindArgumentAsync();
        if ((end ?? ValidateEntry(found, terms)) is { } denied)
            return denied;

        var path = $"{found.Path}";
        var share = terms with
        {
            Entry = found is FoundFile file ? new(IsFile: true, await ChooseIdAsync(file)) : EntryOf(found)!.Value,
            Created = Facts.Now.Seconds,
            Path = path.Length > Share.MaxPathLength ? $"...{path[^Share.MaxPathLength..]}" : path,
            InitialUsage = found is FoundDirectory { Counts: var own } ? ShareLink.UsageOf(own.Files, own.Bytes) : 0,
        };
        if (!share.IsUpload && await PrepareAsync(found, share) is { } failed)
            return failed;
        if (await FindStateAsync(share) is not { Path: not null } state)
            return HasNoAccess(found.Path);

        var stored = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, now => Store(now, share)));
        if (stored is not InstanceProtocol.Changed { State: var instance })
            return stored is InstanceProtocol.NotChanged not
                ? Refuse(not.Refusal)
                : new Unknown(Op, "the metadata store does not respond");

        share = FindSame(instance, share) ?? share;
        Facts.LogAccess(ShareLog.Describe("add", [share], Who, Admin.Users));
        var opener = new TreeOpener(Admin.Request.Head, Who, Facts, Context) { Handling = PrivateHandling.Find };
        if (!share.IsUpload)
            await opener.RunAsync(found.Path);
        var record = RecordOf(share, state);
        var warnings = share.Kind == ShareKind.Link && found is FoundDirectory ? await WarnOfUploadsAsync(share) : [];
        return new Report(
            Op,
            [record],
            [.. Describe(record, share, found), .. NoteOf(opener, found.Path), .. warnings]
        );
    }

    private async Task<IEnumerable<string>> WarnOfUploadsAsync(Share link)
    {
        var request = Admin.Request with { Options = link.IsUpload ? NoOptions.Add("upload", "") : NoOptions };
        var preview = await new LinkPreviewOperation(Admin with { Request = request }, Facts).RunAsync(Context);
        return preview is Report report ? report.Lines.Select(line => $"warning: {line}") : [];
    }

    /// <summary>Returns the share that the options describe, without its entry.</summary>
    private Result<Share> ReadTerms()
    {
        var (recipient, end) = HasLinkOptions ? new((ShareKind.Link, 0u), ValidateLinkOptions()) : FindRecipient();
        if (end is not null)
            return new(end);
        (var expires, end) = FindExpiry(recipient.Kind);
        if (end is not null)
            return new(end);

        var id = Passwords.DigestOf($"{Op}")[..ShareLink.IdLength];
        return new Share(id, Who.Uid, default, recipient.Kind, recipient.Id, Admin.Has("write"), expires)
        {
            PasswordHash = Admin.Option("password"),
            UploadLimit = UploadLimit,
        };
    }

    /// <summary>Returns the share to resume. One that is already at the path counts too, so a retry succeeds.</summary>
    private async Task<Result<Share>> FindFormerAsync()
    {
        var id = PlainText.OneLine(Admin.Word(1));
        if (Shares.Find(id, Facts.Now) is not { } share || share.Owner != Who.Uid)
            return Refuse(Errno.NoEntry, $"you have no share '{id}'; see 'eos share ls'");
        if (await FindArgumentAsync() is ({ } found, null) && EntryOf(found) == share.Entry)
            return share;
        return await new RestoredShares(Admin.Request.Head, Who, Facts, Context).IsDeletedAsync(share.Entry)
            ? share
            : Refuse(Errno.Invalid, $"the entry of the share {id} is not deleted; use 'eos share add'");
    }

    private Refused HasNoAccess(EosPath path) =>
        Refuse(Errno.NotPermitted, $"{path}: you can share only what you can read without a share");

    private Refused? ValidateLinkOptions()
    {
        if (Admin.Has("with"))
            return Refuse(Errno.Invalid, "--password and --upload are only for links");
        if (Admin.Has("password") && !LinkPassword.IsHash(Admin.Option("password")))
            return Refuse(Errno.Invalid, "the password of a link must be sent as a hash");
        return Admin.Has("upload") && UploadLimit == 0
            ? Refuse(Errno.Invalid, "--upload takes a size above 0, such as 500M or 10G")
            : null;
    }

    private Refused? ValidateRecipient(Share share) =>
        share.Kind switch
        {
            ShareKind.Link when share.IsWritable => Refuse(
                Errno.Invalid,
                "a link cannot change files; --upload SIZE lets outsiders add files"
            ),
            ShareKind.Link when !ShareLinks.AreEnabled(Facts) => Refuse(
                Errno.AccessDenied,
                "links are disabled: space.token.generation is 0"
            ),
            ShareKind.User when share.With == Who.Uid => Refuse(Errno.Invalid, "you cannot share with yourself"),
            _ => null,
        };

    /// <returns>The expiry time in Unix seconds, or 0 if there is none.</returns>
    private Result<long> FindExpiry(ShareKind kind)
    {
        var isLink = kind == ShareKind.Link;
        if (!Admin.Has("expires"))
            return isLink ? (Facts.Now + DefaultLinkLifetime).Seconds : 0;

        var (text, max) = (Admin.Option("expires"), isLink ? MaxLinkLifetime : MaxLifetime);
        if ((LongSpan.Parse(text) ?? TimeToEndOf(text)) is not { Ticks: > 0 } lifetime)
            return Refuse(
                Errno.Invalid,
                "--expires takes a duration such as 12h or 30d, or a future date as YYYY-MM-DD, "
                    + $"not '{PlainText.OneLine(text)}'"
            );
        return lifetime <= max
            ? (Facts.Now + lifetime).Seconds
            : Refuse(
                Errno.Invalid,
                $"--expires can be at most {max.Days}d{(isLink ? " for a link" : "")}, but is {text}"
            );
    }

    /// <summary>Returns the time until the last second of a day in UTC, or null if the text is not a date.</summary>
    private TimeSpan? TimeToEndOf(string date) =>
        DateOnly.TryParseExact(date, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day)
            ? day.ToDateTime(new TimeOnly(23, 59, 59)) - Facts.Now.ToDateTimeOffset().UtcDateTime
            : null;

    private Refused? ValidateEntry(FoundEntry found, Share share)
    {
        var path = found.Path;
        if (CheckShareable(path) is { } unshareable)
            return Refuse(unshareable.At(Admin.Word(0)));
        if (Decide(EntryAction.AddShare, found).Denial is { } denied)
            return Refuse(denied, path);
        if (share.IsUpload && found is FoundFile)
            return Refuse(Errno.NotADirectory, $"{path}: an upload link needs a directory");

        var option = share.IsUpload ? "upload" : "write";
        var write = found is FoundFile ? EntryAction.Touch : EntryAction.ChangeDirectory;
        return (share.IsUpload || share.IsWritable) && !Decide(write.WithoutLocks, found).IsAllowed
            ? Refuse(Errno.NotPermitted, $"{path}: you cannot write it, so you cannot share it with --{option}")
            : null;
    }

    /// <summary>Returns a file's share id. One that does not survive saves stays only while a share uses it.</summary>
    private async Task<ulong> ChooseIdAsync(FoundFile file)
    {
        var entry = EntryOf(file);
        if (
            entry is { Id: var id }
            && (
                id >= SaveRules.SurvivesSaves
                || ShareTable.Of(Facts.Instance()).OfEntry(entry).Any(one => !one.HasExpired(Facts.Now))
            )
        )
            return id;

        // An id derived from the file's own could be one that it has passed on to another file.
        return SaveRules.SurvivesSaves | await Context.NextNumberAsync(IdProtocol.Counter.File);
    }

    /// <summary>Sets the attributes that a share needs on its entry. They give no other user access.</summary>
    private async Task<IFinal?> PrepareAsync(FoundEntry found, Share share)
    {
        if (found is FoundFile file)
            return file.Record.ShareId != share.Entry.Id
                ? await SetAsync(found, file.Parent, file.Entry.Name, AttributeKeys.ShareId, $"{share.Entry.Id}")
                : null;

        // The directory itself stays private, so that no share above it opens it.
        var directory = ((FoundDirectory)found).Record;
        var needsMark = !directory.IsPosix() && PrivateEntries.IsPrivate(directory);
        if (needsMark && await SetAsync(found, directory.Id, "", AttributeKeys.ShareTop, "1") is { } failed)
            return failed;
        return
            share.IsWritable
            && !Who.IsRoot
            && await new MovedTree(Facts, Context).SetShareOwnerAsync(found.Path, directory.Id, Who.Uid) is { } error
            ? Refuse(error)
            : null;
    }

    private async Task<IFinal?> SetAsync(FoundEntry found, DirectoryId directory, string name, string key, string value)
    {
        // Of two concurrent first shares of a file, one is retried instead of replacing the other's id.
        var isNew = found is FoundFile { Record.ShareId: null };
        var reply = await Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(new DirectoryProtocol.SetAttributes(directory, call, name, NoOptions.Add(key, value), [], isNew))
        );
        Facts.Cache.Forget(directory);
        if (reply is DirectoryProtocol.Refused { Why: Errno.Exists })
            return new Unknown(Op, $"{found.Path}: was shared concurrently");
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, found.Path);
    }

    private static Share? FindSame(InstanceState instance, Share share) =>
        ShareTable
            .Of(instance)
            .OfEntry(share.Entry)
            .FirstOrDefault(other =>
                share.Kind != ShareKind.Link
                && (other.Owner, other.Entry, other.Kind, other.With)
                    == (share.Owner, share.Entry, share.Kind, share.With)
            );

    /// <summary>Stores the share, and removes some of those that have expired or whose owner was removed.</summary>
    private Revision Store(InstanceState instance, Share share)
    {
        var id = FindSame(instance, share)?.Id ?? share.Id;
        var table = ShareTable.Of(instance);
        if (Admin.Request.Verb == "resume" && table.Find(share.Id) is null)
            return Revision.Refuse(Errno.NoEntry, $"the share {share.Id} has been removed");

        var obsolete = table.Obsolete(Facts.Now).Where(other => other.Id != id).Take(ShareTable.MaxPerOwner).ToList();
        if (
            table.OwnedBy(share.Owner).Count(other => other.Id != id && !other.HasExpired(Facts.Now))
            >= ShareTable.MaxPerOwner
        )
            return Revision.Refuse(
                Errno.QuotaExceeded,
                $"a user can have at most {ShareTable.MaxPerOwner} shares; remove some with 'eos share rm'"
            );
        if (table.Find(id) is null && table.Count - obsolete.Count >= ShareTable.MaxShares)
            return Revision.Refuse(Errno.QuotaExceeded, $"an instance can have at most {ShareTable.MaxShares} shares");
        var note = ShareLog.Describe("add", [share with { Id = id }], Who, Admin.Users);
        var added = Revision.Set(ShareTable.Section, id, share.Write()) with { Note = note };
        return ShareRemoval.AddTo(added, obsolete, instance, Facts);
    }

    private IEnumerable<string> Describe(AdminRecord record, Share share, FoundEntry found)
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
        if (share.HasPassword)
            how += " with a password";
        if (share.IsUpload)
            how += $" for uploads of up to {ByteCount.Format(share.UploadLimit)}";
        yield return $"success: shared {field["path"]} {how}{until} (share {field["id"]})";
        if (share.Kind == ShareKind.Link)
            yield return field["url"];
        else if (Scopes.IsWithin(field["path"], ObjectNames.BucketsOf(Facts.Settings.Instance)))
            yield return "note: a share does not apply to S3 requests; those need a bucket policy or an S3 ACL";
        if (found is FoundFile { Record: var file } && PrivateEntries.IsPrivate(file.Mode, file.Attributes))
            yield return "note: the file is private, so the share ends when an editor replaces it; to prevent that, "
                + $"run 'eos chmod {Convert.ToString(PrivateEntries.Shown(file.Mode & Modes.Permissions), 8)} {found.Path}', "
                + "which also opens it to everybody who can read its directory";
        if (Admin.Option("expires") is { Length: > 0 } number && number.All(char.IsAsciiDigit))
            yield return $"note: --expires {number} means {number} seconds; for days, write {number}d";
    }
}

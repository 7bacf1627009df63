using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Runs <c>chmod</c>, <c>chown</c>, <c>acl</c> or <c>attr set|rm</c> on an entry or a tree.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnershipOperation(IOwnershipRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    private Exclusions Exclusions => new(request.Head, ExcludedDirectories.Of(Facts.Instance()), Facts, Context);

    protected override async Task<IFinal> RunAsync()
    {
        var (command, refusal) = OwnershipCommands.Of(request, Who, Facts.Users());
        if (command is null)
            return Refuse(refusal!);
        foreach (var (key, value) in (request as ChangeAttributes)?.Set ?? NoOptions)
            if (WorkflowNames.Validate(key, value) is { } wrong)
                return Refuse(wrong);
        if (Who.Proof != Proof.AccessKey && FindBucketSetting() is { } setting)
            return Refuse(Errno.NotPermitted, $"'{setting}' is a bucket setting; change it through S3");
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (request is ChangeAttributes { Set: var set } && set.TryGetValue(AttributeRules.LinkKey, out var target))
        {
            var (_, missing) = await FindLinkedAsync(target);
            if (missing is not null)
                return missing;
        }
        var (found, end) = await StatEntryAsync(path, follow: !request.OfLink);
        if (end is not null)
            return end;
        var file = found as FoundFile;
        if (Authorize(file is null ? EntryAction.ChangeDirectory : EntryAction.Touch, found.Path) is { } denied)
            return Refuse(denied, path);
        var directory = (found as FoundDirectory)?.Record;
        if (directory is not null && CheckDirectory(directory) is { } blocked)
            return Refuse(blocked, path);
        if (request.Recursive)
        {
            var tree = new OwnershipTree(request, command, Context, Facts, () => Caller)
            {
                LearnAsync = LearnLinkAsync,
                Limit = LimitBelow(path, found.Path, request is ChangeOwner ? EntryAction.WriteTree : EntryAction.List),
            };
            var done = file is not null
                ? await tree.ChangeAsync(file.Parent, file.Entry)
                : await tree.ChangeAsync(path.ToString(), directory!.Id);
            return await FinishAsync(found, warning => done with { Warning = warning });
        }

        var reply = await AskAsync(
            file is not null ? command(file.Parent, Call, file.Entry.Name) : command(directory!.Id, Call, "")
        );
        if (directory is not null)
            Facts.Cache.Forget(directory.Id);
        else if (reply is DirectoryProtocol.Done && found.Path.Role == EntryRole.HardLinkTarget)
            await LockHardLinkAsync(path, command);
        return reply is DirectoryProtocol.Done
            ? await FinishAsync(found, warning => new Done(Op) { Warning = warning })
            : Refuse(reply, path);
    }

    /// <summary>Excludes a new tape directory from snapshots, and responds with all warnings.</summary>
    private async Task<IFinal> FinishAsync(FoundEntry found, Func<string, IFinal> respond)
    {
        var directory = (found as FoundDirectory)?.Record;
        var isForTape = directory is not null && await HasSetTapeWorkflowAsync(directory.Id);
        var (ofTape, failure) = isForTape ? await Exclusions.ExcludeForTapeAsync(found.Path, directory!.Id) : "";
        if (failure is not null)
            return failure;

        var ofKeys = Views.IneffectiveSettings.WarnOfAttributes((request as ChangeAttributes)?.Set ?? NoOptions);
        string[] all = [ofKeys, await WarnOfLayoutAsync(directory), ofTape];
        return respond(string.Join("; ", all.Where(text => text.Length > 0)));
    }

    /// <summary>Reads the directory again, because a recursive change succeeds even if it has failed there.</summary>
    private async Task<bool> HasSetTapeWorkflowAsync(DirectoryId directory)
    {
        var set = (request as ChangeAttributes)?.Set ?? NoOptions;
        if (!Caller.IsPrivileged || !(WorkflowNames.HasTape(set) || set.ContainsKey(AttributeRules.LinkKey)))
            return false;
        if (await AskAsync(Lookup(directory, "")) is not DirectoryProtocol.Found { Self: var changed })
            return false;
        return WorkflowNames.HasTape(await EffectiveAsync(changed));
    }

    /// <summary>Repeats the change of a WebDAV lock on the hard link, whose directory guards the locked name.</summary>
    private async Task LockHardLinkAsync(EosPath path, OwnershipCommands.Make command)
    {
        if (
            request is ChangeAttributes change
            && change.Set.Keys.Append(change.Removed).Any(WriteLock.IsKey)
            && await LookUpInParentAsync(path) is ((_, { Entry: FileEntry { File.IsHardLink: true } link } found), null)
        )
            await ChangeWithOwnIdAsync(call => command(found.Directory, call, link.Name));
    }

    private Refusal? CheckDirectory(DirectoryRecord directory) =>
        CheckPublicAccess(directory)
        ?? CheckPublishing(directory)
        ?? PosixRules.CheckAclFormat(directory, ((request as ChangeAttributes)?.Set ?? NoOptions).Keys, Facts.Format);

    /// <summary>Runs here and not in the directory, because a mirror must copy whatever its source has.</summary>
    private Refusal? CheckPublicAccess(DirectoryRecord bucket) =>
        ((request as ChangeAttributes)?.Set ?? NoOptions)
            .Select(one => Authorization.CheckPublicAccess(bucket, one.Key, one.Value))
            .FirstOrDefault(error => error is not null);

    /// <summary>Rejects a change that would make a bucket public in name only.</summary>
    private Refusal? CheckPublishing(DirectoryRecord bucket)
    {
        if (request is not ChangeAttributes change || !Facts.Vid.RefusesAnonymous || Facts.Vid.AllowsPublicBuckets)
            return null;
        var after = bucket with { Attributes = bucket.Attributes.SetItems(change.Set).Remove(change.Removed) };
        return PublicBuckets.IsPublishing(bucket, after, change.Set.Keys)
            ? new(Errno.AccessDenied, $"public buckets are off until an administrator runs '{PublicBuckets.Switch}'")
            : null;
    }

    private string? FindBucketSetting() =>
        request is ChangeAttributes change && !(change.IsImport && Who.IsRoot)
            ? change.Set.Keys.Append(change.Removed).FirstOrDefault(ObjectAttributes.IsBucketSetting)
            : null;

    /// <summary>Returns a warning if the directory can no longer place new files, or an empty string.</summary>
    private async Task<string> WarnOfLayoutAsync(DirectoryRecord? directory)
    {
        if (directory is null || request is not ChangeAttributes change)
            return "";
        var changed = change.Set.Keys.Append(change.Removed);
        if (!changed.Any(key => key == AttributeRules.LinkKey || LayoutPolicy.Places(key)))
            return "";
        var now = directory with { Attributes = directory.Attributes.SetItems(change.Set).Remove(change.Removed) };
        return LayoutWarning.Explain(Facts.QuestionOf(await EffectiveAsync(now)), Facts.Candidates);
    }
}

/// <summary>Runs <c>attr ls</c> and <c>attr get</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReadAttributesOperation(ReadAttributes request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <summary>The virtual attribute that shows the creation time.</summary>
    private const string BirthTimeKey = "sys.eos.btime";

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (found, end) = await StatEntryAsync(path, follow: true);
        return found switch
        {
            FoundFile file => Answer(
                path,
                file.Record.Attributes,
                file.Record.Times,
                seesAll: Who.IsSudoer || Caller.IsAdmin
            ),
            FoundDirectory { Record: var directory } => Answer(
                path,
                await EffectiveAsync(directory),
                directory.Times,
                OwnershipRules.SeesSystemAttributes(Caller, directory)
            ),
            _ => end!,
        };
    }

    private AttributeList Answer(
        EosPath path,
        ImmutableSortedDictionary<string, string> attributes,
        Times times,
        bool seesAll
    )
    {
        var born = string.Create(
            CultureInfo.InvariantCulture,
            $"{times.Born.Seconds}.{times.Born.NanosecondOfSecond:000000000}"
        );
        var hidden = attributes.Keys.Where(key =>
            key.StartsWith("sys.", StringComparison.Ordinal)
            && !WriteLock.IsKey(key)
            && !PosixAcl.IsKey(key)
            && key != PosixRules.Key
        );
        return new AttributeList(
            Op,
            path.ToString(),
            seesAll ? attributes.SetItem(BirthTimeKey, born) : attributes.RemoveRange(hidden)
        );
    }
}

/// <summary>Runs <c>acl -l</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReadAclOperation(ReadAcl request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (found, end) = await StatEntryAsync(path, follow: true);
        if (end is not null)
            return end;
        var attributes = found is FoundFile file
            ? file.Record.Attributes
            : await EffectiveAsync(((FoundDirectory)found).Record);
        return new AclListing(
            Op,
            path.ToString(),
            Shown(EntryAcl.SysKey),
            string.Join(',', new[] { Shown(EntryAcl.UserKey), Shown(EntryAcl.OwnerKey) }.Where(text => text.Length > 0))
        );

        string Shown(string key) =>
            string.Join(
                ',',
                AclText
                    .Parse(attributes.GetValueOrDefault(key, ""), key != EntryAcl.SysKey)
                    .Rules.Select(r => AclText.Write(r, SubjectName))
            );
    }

    private string SubjectName(AclRule rule) =>
        rule.Subject == AclSubject.Group ? Facts.Users().Group(rule.Id) : Facts.Users().User(rule.Id);
}

/// <summary>Runs <c>attr fold</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FoldAttributesOperation(FoldAttributes request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (found, end) = await StatEntryAsync(path, follow: true);
        if (end is not null)
            return end;
        if (Authorize(EntryAction.ChangeDirectory, found.Path) is { } denied)
            return Refuse(denied, path);
        if (found is not FoundDirectory { Record: var record })
            return Refuse(Errno.NotADirectory, $"{path}: is not a directory");
        if (!record.Attributes.TryGetValue(AttributeRules.LinkKey, out var target))
            return Refuse(Errno.NoData, $"{path}: '{AttributeRules.LinkKey}' is not set");
        var (linked, missing) = await FindLinkedAsync(target);
        if (missing is not null)
            return missing;

        var same = record
            .Attributes.Where(a => linked.Attributes.TryGetValue(a.Key, out var other) && other == a.Value)
            .Select(a => a.Key)
            .Where(key => !ObjectAttributes.IsBucketSetting(key))
            .ToImmutableArray();
        if (same.IsEmpty)
            return new Done(Op);
        var none = ImmutableSortedDictionary<string, string>.Empty;
        var reply = await AskAsync(
            new DirectoryProtocol.SetAttributes(record.Id, Call, "", none, same, OnlyNew: false)
        );
        Facts.Cache.Forget(record.Id);
        return OutcomeOf(reply, path);
    }
}

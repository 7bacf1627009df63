using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 bucket add</c>. The caller needs the right to create both the link and the directory, which root
/// then creates. The link comes first because it claims the name. Repeating the command completes an interrupted one.
/// </summary>
internal sealed class AddTeamBucketOperation(AdminFacts admin, Team team, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private static readonly uint StickyForAllMode = Modes.Parse("1777");

    private string Name => admin.Word(1);

    private Owner Owner => new(0, team.Gid);

    protected override async Task<IFinal> RunAsync()
    {
        var inTeam = EosPath.ParseUnchecked(team.Directory).Child(Name);
        var ((path, found), end) = await LookUpInParentAsync(inTeam);
        if (end is not null)
            return end;
        if (!TeamDirectory.Is(found.Self) || found.Self.Owner.Gid != team.Gid)
            return Refuse(Errno.NotSupported, $"{path.Parent}: no longer has the permissions of a team's directory");
        if (Authorize(EntryAction.CreateDirectory, path, found.Self) is { } denied)
            return Refuse(denied, path);
        if (found.Entry is not null && !await IsBucketAsync(found.Entry))
            return Refuse(Errno.Exists, $"{path}: exists and is not a bucket; choose another name");

        var failure = await LinkAsync(path);
        if (failure is null && found.Entry is null)
            failure = await CreateAsync(path, found.Self);
        return failure ?? AdminOperation.Part(admin, Facts, [], [$"success: the bucket {Name} is {path}"]);
    }

    private async Task<bool> IsBucketAsync(DirectoryEntry entry)
    {
        if (entry is not ChildEntry child)
            return false;
        var record = (await AskAsync(Lookup(child.Id, "")) as DirectoryProtocol.Found)?.Self ?? child.Seed;
        return record.IsOfTeam() && record.Owner == Owner;
    }

    private async Task<IFinal?> LinkAsync(EosPath target)
    {
        var top = EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance));
        if (await CreateTopAsync(top) is { } failure)
            return failure;
        var ((path, found), end) = await LookUpInParentAsync(top.Child(Name));
        if (end is not null)
            return end;
        if (Authorize(EntryAction.CreateDirectory, path, found.Self) is { } denied)
            return Refuse(denied, path);
        if (found.Entry is FileEntry { File: { IsLink: true } link } && link.Owner.Uid == 0 && link.Link == $"{target}")
            return null;
        if (found.Entry is not null)
            return Refuse(Errno.Exists, $"the bucket name {Name} is taken");

        var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var reply = await ChangeAsRootAsync(call => new DirectoryProtocol.MakeLink(
            found.Directory,
            call,
            Name,
            id,
            $"{target}",
            Replace: false
        ));
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, path);
    }

    /// <summary>Creates the directory of the buckets for the first one. All users but nobody can write.</summary>
    private async Task<IFinal?> CreateTopAsync(EosPath top)
    {
        var ((path, found), end) = await LookUpInParentAsync(top);
        if (end is not null || found.Entry is not null)
            return end;

        var inherited = AttributeRules.Inherited(found.Self, path.Name);
        var rules = $"{inherited.GetValueOrDefault(EntryAcl.SysKey)},u:{VirtualIdentity.NobodyId}:!w".TrimStart(',');
        var template = TemplateOf(default, StickyForAllMode, inherited.SetItem(EntryAcl.SysKey, rules));
        var failure = await MakeChildAsync(path, found.Self, template);
        return failure is Refused { Why: Errno.Exists } ? null : failure;
    }

    private Task<IFinal?> CreateAsync(EosPath path, DirectoryRecord parent)
    {
        var attributes = AttributeRules.Inherited(parent, Name).SetItem(TeamBuckets.Key, "1");
        if (parent.Attributes.TryGetValue(PosixAcl.AccessKey, out var acl))
            attributes = attributes.SetItem(PosixAcl.AccessKey, acl); // The mode's group bits are its mask.
        return MakeChildAsync(path, parent, TemplateOf(Owner, parent.Mode, attributes) with { SetIds = SetIds.Group });
    }

    private DirectoryRecord TemplateOf(Owner owner, uint mode, ImmutableSortedDictionary<string, string> attributes) =>
        new(default, default, owner, mode | Permission.Inherit, Times.At(Facts.Now), attributes);

    private async Task<IFinal?> MakeChildAsync(EosPath path, DirectoryRecord parent, DirectoryRecord template)
    {
        var child = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var reply = await ChangeAsRootAsync(call => new DirectoryProtocol.MakeChild(
            parent.Id,
            call,
            path.Name,
            child,
            null
        )
        {
            Template = template,
        });
        if (reply is not DirectoryProtocol.ChildMade made)
            return Refuse(reply, path);

        Learn(parent.Id, new ChildEntry(path.Name, made.Seed));
        await ChangeAsRootAsync(call => new DirectoryProtocol.Begin(child, call, made.Seed));
        return null;
    }

    private Task<DirectoryProtocol.IReply?> ChangeAsRootAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => Facts.OwnIds.UseAsync(Caller.Root with { Gid = team.Gid }, call => AskAsync(change(call)));
}

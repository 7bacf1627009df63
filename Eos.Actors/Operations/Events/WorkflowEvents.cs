using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Traffic;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Fires the workflow events of one request, as root. Synchronous actions are run; others are queued.
/// </summary>
internal sealed class WorkflowEvents(Head head, WorkflowCaller caller, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, HeldFileOperation.RootIdentity, facts, context)
{
    /// <summary>Returns null if workflows are off or a sudoer has opted out.</summary>
    /// <param name="workflow">The workflow name, or null for the default.</param>
    public static WorkflowEvents? For(
        Head head,
        VirtualIdentity who,
        string? workflow,
        OperationFacts facts,
        IOperationContext context
    )
    {
        if (!SwitchesOf(facts).RecordsEvents || (workflow == WorkflowNames.None && who.IsSudoer))
            return null;
        var fallsBack = !who.Caller.IsPrivileged;
        who = who.Author;
        var client = new TransferClient(who.Name, who.Host, who.Protocol, who.App)
        {
            Workflow = workflow is null or WorkflowNames.None ? WorkflowNames.Default : workflow,
        };
        return new WorkflowEvents(head, new WorkflowCaller(who.Uid, who.Gid, client), facts, context)
        {
            FallsBack = fallsBack,
        };
    }

    public static WorkflowSwitches SwitchesOf(OperationFacts facts) =>
        new(facts.View().Configuration.SpaceKeys(WorkflowSwitches.Space));

    /// <summary>The name of the workflow, which is final once the directory's attributes have been read.</summary>
    public string Workflow { get; private set; } = caller.Client.Workflow;

    /// <summary>Whether an unknown workflow name selects the default one, so that users cannot skip it.</summary>
    private bool FallsBack { get; init; }

    /// <summary>Checks whether the directory has an action for the event.</summary>
    public async Task<bool> HasAsync(string name, DirectoryRecord directory) =>
        WorkflowNames.Has(await AttributesOfAsync(directory), name, Workflow);

    public async Task<ImmutableSortedDictionary<string, string>> AttributesOfAsync(DirectoryRecord directory)
    {
        var attributes = await EffectiveAsync(directory);
        var asked = caller.Client.Workflow;
        var isKnown = attributes.Keys.Any(key =>
            key.StartsWith(WorkflowNames.Prefix, StringComparison.Ordinal)
            && key.Split('.') is [_, _, _, var workflow]
            && workflow == asked
        );
        Workflow = FallsBack && !isKnown ? WorkflowNames.Default : asked;
        return attributes;
    }

    /// <inheritdoc cref="FireAsync(string, EosPath, DirectoryRecord, FileId, FileRecord?, string)"/>
    public Task<Refused?> FireAsync(
        string name,
        EosPath path,
        DirectoryRecord directory,
        FileRecord file,
        string detail = ""
    ) => FireAsync(name, path, directory, file.Id, file, detail);

    /// <summary>Fires an event.</summary>
    /// <param name="path">The path with symbolic links resolved.</param>
    /// <param name="record">The file's record, or null if it is not stored yet.</param>
    /// <returns>The error that fails the request, or null to continue.</returns>
    public async Task<Refused?> FireAsync(
        string name,
        EosPath path,
        DirectoryRecord directory,
        FileId file,
        FileRecord? record,
        string detail = ""
    )
    {
        if (!SwitchesOf(Facts).RecordsEvents || path.Role.IsUnfinished())
            return null;

        var stored = path;
        path = SharedNames.VisiblePath(path, record);
        var attributes = await AttributesOfAsync(directory);
        var what = new WorkflowEvent(name, Workflow, caller, path.ToString(), file, record, directory.Id, attributes)
        {
            Detail = detail,
        };
        var atOnce = what with { Name = WorkflowNames.Sync + name };
        var hasNotice = name == WorkflowNames.Delete && record?.TapeVersion() is not null;
        if (ActionOf(atOnce) is { } action && SwitchesOf(Facts).RunsActions)
        {
            var isLeftToNotice = hasNotice && WorkflowAction.IsTape(action);
            if (!isLeftToNotice && await RunAsync(atOnce, action, stored) is { } failure)
                return failure;
        }
        return ActionOf(what) is { } queued && !(hasNotice && WorkflowAction.IsTape(queued))
            ? await QueueAsync(what, queued)
            : null;
    }

    /// <summary>Checks whether the directory notifies the tape system of the event.</summary>
    public async Task<bool> HasTapeAsync(string name, DirectoryRecord directory) =>
        TapeActionOf(name, await AttributesOfAsync(directory)) is not null;

    /// <summary>
    /// Notifies the tape system that a copy's file was removed. A synchronous action that fails or may not run now is
    /// queued, because the removal can no longer be rejected.
    /// </summary>
    /// <returns>The error if the action was neither run nor queued.</returns>
    public async Task<Refused?> FireTapeDeleteAsync(EosPath path, DirectoryRecord directory, FileRecord file)
    {
        var attributes = await AttributesOfAsync(directory);
        if (TapeActionOf(WorkflowNames.Delete, attributes) is not { } action)
            return null;
        var name = WorkflowNames.Delete;
        var what = new WorkflowEvent(name, Workflow, caller, $"{path}", file.Id, file, directory.Id, attributes)
        {
            DroppedVersion = file.TapeVersion(),
        };
        var atOnce = what with { Name = WorkflowNames.Sync + name };
        var runsNow =
            ActionOf(atOnce) == action
            && SwitchesOf(Facts).RunsActions
            && Facts.DeletionPause.Allows(DeletionKind.Cleanup);
        return runsNow && await RunAsync(atOnce, action, path) is null ? null : await QueueAsync(what, action);
    }

    private string? TapeActionOf(string of, ImmutableSortedDictionary<string, string> attributes) =>
        ((string[])[WorkflowNames.Sync + of, of])
            .Select(name => attributes.GetValueOrDefault(WorkflowNames.KeyOf(name, Workflow), ""))
            .FirstOrDefault(WorkflowAction.IsTape);

    private static string? ActionOf(WorkflowEvent what) =>
        what.Attributes.GetValueOrDefault(WorkflowNames.KeyOf(what.Name, what.Workflow));

    private async Task<Refused?> RunAsync(WorkflowEvent what, string action, EosPath path)
    {
        var id = $"{Op.Client:N}.{Op.Number}:{what.Path}:{what.Name}";
        var job = new WorkflowJob(id, action, what, Facts.Now)
        {
            Instance = Facts.Settings.Instance,
            Users = Facts.Users(),
        };
        var outcome = await Context.RunWorkflowAsync(job);
        if (outcome.ForClient(what.Name) is { } failure)
            return Refuse(failure, path);
        if (outcome.FileAttributes.IsEmpty || what.Record is null || what.DroppedVersion is not null)
            return null;
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetAttributes(
            what.Directory,
            call,
            path.Name,
            outcome.FileAttributes,
            [],
            OnlyNew: false
        ));
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, path);
    }

    /// <summary>Queues an event. Events with the same name and file in the same second share one entry.</summary>
    private async Task<Refused?> QueueAsync(WorkflowEvent what, string action)
    {
        var now = Facts.Now;
        var folder =
            $"{WorkflowNames.Root(Facts.Settings.Instance)}/{WorkflowNames.DayOf(now)}/{WorkflowNames.Queued}/{Workflow}";
        var entry = EosPath.Parse($"{folder}/{now.Seconds}:{what.File}:{what.Name}").Path!;
        var attributes = NoOptions
            .SetItem(WorkflowNames.Action, action)
            .SetItem(WorkflowNames.Caller, caller.Write())
            .SetItem(WorkflowNames.Path, what.Path)
            .SetItem(WorkflowNames.Retries, "0");
        if (what.Detail.Length > 0)
            attributes = attributes.SetItem(WorkflowNames.Detail, what.Detail);
        if (what.DroppedVersion is { } version)
            attributes = attributes.SetItem(WorkflowNames.Version, version);
        var file = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var made = await MakeAsync();
        if (made is Refused { Why: Errno.NoEntry })
        {
            await WithOwnIdAsync(call =>
                new MakeDirectoryOperation(new MakeDirectory(HeadOf(call), folder, true, null), Who, Facts).RunAsync(
                    Context
                )
            );
            made = await MakeAsync();
        }
        return made is Done
            ? null
            : Refuse(Errno.TryAgain, $"{what.Path}: failed to queue event {what.Name}: {(made as Refused)?.Text}");

        Task<IFinal> MakeAsync() =>
            WithOwnIdAsync(call =>
                ChangeAtAsync(entry.Parent, entry, directory => new DirectoryProtocol.TouchFile(
                    directory,
                    call,
                    entry.Name,
                    file,
                    Facts.Settings.Usual.Layout,
                    false
                )
                {
                    Attributes = attributes,
                })
            );
    }

    /// <summary>
    /// Checks whether a file that is not on tape has moved into a tape-backed directory from another kind.
    /// </summary>
    public async Task<bool> IsNewToTapeAsync(FileRecord file, DirectoryRecord from, DirectoryRecord to)
    {
        if (from.Id == to.Id || file.IsOnTape())
            return false;
        if (!await HasTapeAsync(WorkflowNames.CloseWrite, to))
            return false;
        return !await HasTapeAsync(WorkflowNames.CloseWrite, from);
    }
}

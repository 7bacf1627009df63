using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base class of operations on the tape copy of one file.</summary>
internal abstract class TapeOperation(Head head, string named, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected Head Head { get; } = head;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(named);
        if (refused is not null)
            return refused;
        var ((real, found), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        if (Authorize(EntryAction.UseTape, real, found.Self) is { } denied)
            return Refuse(denied, path);
        return found.Entry switch
        {
            FileEntry file => await RunAsync(new TapeFile(real, found.Self, file.File)),
            null => Refuse(Errno.NoEntry, $"{path}: no such file or directory"),
            _ => Refuse(Errno.IsADirectory, $"{path}: is a directory"),
        };
    }

    protected abstract Task<IFinal> RunAsync(TapeFile file);

    protected Task<IFinal> StepAsync(
        TapeFile file,
        DirectoryProtocol.Call call,
        TapeStep step,
        string text,
        FsId? fs = null
    ) =>
        ChangeAtAsync(file.Path.Parent, file.Path, directory => new ChangeTape(
            directory,
            call,
            file.Path.Name,
            file.Record.Id,
            step,
            text
        )
        {
            Fs = fs,
        });

    /// <summary>Sends an additional step as root, under an operation id of the gateway.</summary>
    protected Task<DirectoryProtocol.IReply?> OwnStepAsync(TapeFile file, TapeStep step, string text) =>
        Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(new ChangeTape(file.Directory.Id, call, file.Path.Name, file.Record.Id, step, text))
        );
}

/// <param name="Path">The path with symbolic links resolved.</param>
internal sealed record TapeFile(EosPath Path, DirectoryRecord Directory, FileRecord Record);

/// <summary>Stages, aborts or evicts a file, notifying tape of the first request and the end of the last.</summary>
internal sealed class PrepareOperation(WorkflowProtocol.Prepare request, VirtualIdentity who, OperationFacts facts)
    : TapeOperation(request.Head, request.Path, who, facts)
{
    /// <summary>The event raised by reading an offline file. If set, staging ignores the reader's rights.</summary>
    public string? CausedBy { get; init; }

    protected override async Task<IFinal> RunAsync(TapeFile file)
    {
        if (request.Step > TapeStep.EvictNow)
            return Refuse(Errno.Invalid, $"unknown prepare step {request.Step}");
        var events = WorkflowEvents.For(Head, Who, null, Facts, Context);
        var name = CausedBy ?? NameOf(request.Step);
        var isWanted = events is not null && await events.HasAsync(name, file.Directory);
        if (request.Step is TapeStep.Stage or TapeStep.Abort && !file.Record.IsOnTape() && file.Record.IsOnDisk())
            return StatusOf(file, file.Record);
        if (
            request.Step == TapeStep.Stage
            && file.Record.IsOffline()
            && !(isWanted && WorkflowEvents.SwitchesOf(Facts).RunsActions)
        )
            return Refuse(Errno.NoMedium, $"{file.Path}: is on tape only, and no workflow for {name} is active");

        if (await new ShownFiles(Context).CheckEvictionAsync(file, request.Step) is { } shown)
            return Refuse(shown, file.Path);

        var call = CausedBy is null ? Call : Call with { Caller = Caller.Root };
        if (await StepAsync(file, call, request.Step, request.Request, request.Fs) is not Done and var refused)
            return refused;
        var ((_, found), end) = await LookUpInParentAsync(file.Path);
        if (end is not null || found.Entry is not FileEntry { File: var now })
            return end ?? Refuse(Errno.NoEntry, $"{file.Path}: was removed during the request");
        if (
            isWanted
            && ShouldNotifyTape(file.Record, now)
            && await events!.FireAsync(name, file.Path, file.Directory, now, request.Request) is { } failure
        )
        {
            if (request.Step == TapeStep.Stage)
                await OwnStepAsync(file, TapeStep.RetrieveFailed, failure.Text[..Math.Min(failure.Text.Length, 1000)]);
            return failure;
        }
        return StatusOf(file, now);
    }

    private static string NameOf(TapeStep step) =>
        step switch
        {
            TapeStep.Stage => WorkflowNames.Prepare,
            TapeStep.Abort => WorkflowNames.AbortPrepare,
            _ => WorkflowNames.EvictPrepare,
        };

    /// <summary>Checks whether to notify the tape system. Of several stage requests, only the first does.</summary>
    private bool ShouldNotifyTape(FileRecord before, FileRecord now) =>
        request.Step switch
        {
            TapeStep.Stage => now.Requests() is [var first, ..] && first == request.Request && !IsRepeated(before),
            TapeStep.Abort => now.Requests().Length == 0,
            _ => !now.IsOnDisk(),
        };

    /// <summary>Checks for a repeated implicit request; all readers of an offline file share one request id.</summary>
    private bool IsRepeated(FileRecord before) => CausedBy is not null && before.Requests().Length > 0;

    private Status StatusOf(TapeFile file, FileRecord record) =>
        new(Op, $"{file.Path}", EntryListing.ToEntry(file.Path.Name, record.ShownTo(Caller, file.Directory)));
}

/// <summary>Runs <c>file workflow</c>, which fires an event. Tape system events update the file first.</summary>
internal sealed class CauseEventOperation(
    WorkflowProtocol.CauseEvent request,
    VirtualIdentity who,
    OperationFacts facts
) : TapeOperation(request.Head, request.Path, who, facts)
{
    private const string KeepKey = "sys.wfe.archived.dropdiskreplicas";

    protected override async Task<IFinal> RunAsync(TapeFile file)
    {
        var name = request.Event.Replace(WorkflowNames.Sync, "");
        if (!Caller.IsPrivileged)
            return Refuse(Errno.NotPermitted, "only administrators can trigger events");
        if (!WorkflowNames.IsName(name) || !WorkflowNames.IsName(request.Workflow))
            return Refuse(Errno.Invalid, "invalid event or workflow name; use only letters, digits, - and _");
        var step = name switch
        {
            WorkflowNames.Archived => TapeStep.Archived,
            WorkflowNames.ArchiveFailed => TapeStep.ArchiveFailed,
            WorkflowNames.RetrieveFailed => TapeStep.RetrieveFailed,
            _ => default(TapeStep?),
        };
        var events = WorkflowEvents.For(Head, Who, request.Workflow, Facts, Context);
        if (step is null && (events is null || !await events.HasAsync(name, file.Directory)))
            return events is null
                ? Refuse(Errno.Invalid, "workflows are off; enable them with `space config default space.wfe=on`")
                : Refuse(
                    Errno.NoData,
                    $"{file.Path}: its directory has no attribute {WorkflowNames.KeyOf(name, request.Workflow)}"
                );
        if (step is { } told && await StepAsync(file, Call, told, request.Detail) is not Done and var refused)
            return refused;
        if (step == TapeStep.Archived && await DropsWhenArchivedAsync(file.Directory))
            await EvictUnlessShownAsync(file);
        var failure = events is null
            ? null
            : await events.FireAsync(name, file.Path, file.Directory, file.Record, request.Detail);
        return failure ?? (IFinal)new Done(Op);
    }

    private async Task EvictUnlessShownAsync(TapeFile file)
    {
        if (await new ShownFiles(Context).CheckEvictionAsync(file, TapeStep.EvictNow) is null)
            await OwnStepAsync(file, TapeStep.EvictNow, "");
    }

    private async Task<bool> DropsWhenArchivedAsync(DirectoryRecord directory)
    {
        var attributes = await EffectiveAsync(directory);
        var space = SpaceAttributes.SpaceOf(attributes) is { Length: > 0 } named ? named : Facts.Settings.Usual.Space;
        return Facts.View().Configuration.SpaceKeys(space).GetValueOrDefault("filearchivedgc") == "on"
            && Facts.DeletionPause.Allows(DeletionKind.Cleanup)
            && attributes.GetValueOrDefault(KeepKey) != "0";
    }
}

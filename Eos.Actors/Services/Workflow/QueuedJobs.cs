using System.Collections.Immutable;
using System.Globalization;
using Eos.Client;
using Eos.Identity;
using Eos.Kernel;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Runs workflow queue entries and moves each to the queue for its outcome.</summary>
/// <param name="client">A root client.</param>
internal sealed class QueuedJobs(EosClient client, WorkflowQueue queue, WorkflowDependencies dependencies)
{
    /// <summary>The events whose file need not exist.</summary>
    private static readonly string[] EventsWithoutFile =
    [
        WorkflowNames.Create,
        WorkflowNames.Delete,
        WorkflowNames.Recycle,
    ];

    /// <summary>Runs an entry after claiming it by a rename, which only one master can win.</summary>
    /// <param name="stop">Interrupts the action; its outcome is still recorded.</param>
    /// <returns>Null if the entry was already claimed.</returns>
    public async Task<JobEnd?> RunAsync(QueueEntry waiting, CancellationToken stop, CancellationToken cancel)
    {
        QueueEntry entry;
        try
        {
            entry = await queue.MoveAsync(waiting, waiting with { Queue = WorkflowNames.Running }, cancel);
        }
        catch (EosException taken) when (taken.Why is Errno.NoEntry or Errno.Exists)
        {
            return null;
        }
        return await FinishAsync(entry, job => dependencies.Runner.RunAsync(job, stop), cancel);
    }

    /// <summary>Finishes an entry that a previous master left running.</summary>
    public Task<JobEnd?> RecoverAsync(QueueEntry entry, CancellationToken cancel) =>
        FinishAsync(
            entry,
            _ => Task.FromResult(WorkflowOutcome.Failed(Errno.Interrupted, "interrupted because its master was lost")),
            cancel
        );

    private async Task<JobEnd?> FinishAsync(
        QueueEntry entry,
        Func<WorkflowJob, Task<WorkflowOutcome>> run,
        CancellationToken cancel
    )
    {
        var path = queue.PathOf(entry);
        var own = await client.AttributesAsync(path, cancel);
        var action = own.GetValueOrDefault(WorkflowNames.Action, "");
        var key = WorkflowNames.KeyOf(entry.Event, entry.Workflow);
        var what = await LoadEventAsync(entry, own, cancel);
        var error =
            what.Record is null && !EventsWithoutFile.Contains(entry.Event)
                ? new Refusal(Errno.NoEntry, "the file is gone")
                : WorkflowNames.Validate(key, action);
        var outcome =
            error is not null ? WorkflowOutcome.Failed(error.Why, error.Text)
            : own.GetValueOrDefault(WorkflowNames.Code) == "0" ? WorkflowOutcome.Done // Only the rename remains.
            : await run(await JobOfAsync(path, action, what, cancel));
        outcome = await SetOnFileAsync(what, outcome, cancel);

        var retries = uint.TryParse(
            own.GetValueOrDefault(WorkflowNames.Retries),
            CultureInfo.InvariantCulture,
            out var n
        )
            ? n
            : 0;
        var (next, delay) = error is null
            ? RetryRules.After(outcome, action, retries, key, what.Attributes)
            : (WorkflowNames.Gone, default);
        var isRetried = next == WorkflowNames.Retried;
        var result = NoOptions
            .SetItem(WorkflowNames.Code, outcome.Code.ToString(CultureInfo.InvariantCulture))
            .SetItem(WorkflowNames.Retries, (retries + (isRetried ? 1 : 0)).ToString(CultureInfo.InvariantCulture));
        if (outcome.Text.Length > 0)
            result = result.SetItem(outcome.Code == 0 ? WorkflowNames.Log : WorkflowNames.Error, outcome.Text);
        await TrySetAsync(path, outcome.EntryAttributes, cancel);
        await client.SetAttributesAsync(path, result, cancel: cancel);
        var due = isRetried ? (dependencies.Clock.Now + delay).Seconds : entry.At;
        await queue.MoveAsync(entry, entry with { Queue = next, At = due }, cancel);
        var failure = outcome.ForClient($"{entry.Event} of {PlainText.Name(what.Path)}");
        return new JobEnd(entry, next == WorkflowNames.Gone ? null : failure, isRetried);
    }

    private async Task<WorkflowJob> JobOfAsync(
        string path,
        string action,
        WorkflowEvent what,
        CancellationToken cancel
    ) =>
        new($"{new FileId((await client.StatAsync(path, cancel)).Id)}", action, what, dependencies.Clock.Now)
        {
            Instance = dependencies.InstanceName,
            Users = await UserFiles.ReadAsync(),
            Entry = path,
        };

    /// <summary>Sets the action's attributes on the file. If that fails, the action counts as failed.</summary>
    private async Task<WorkflowOutcome> SetOnFileAsync(
        WorkflowEvent what,
        WorkflowOutcome outcome,
        CancellationToken cancel
    )
    {
        if (what.Record is null || outcome.FileAttributes.IsEmpty)
            return outcome;
        var refusal = await FindFileAsync(what.File, what.Path, cancel) is { } now
            ? await TrySetAsync(now.Path, outcome.FileAttributes, cancel)
            : null;
        return refusal is null || outcome.Code != 0 ? outcome : WorkflowOutcome.Failed(refusal.Why, refusal.Message);
    }

    private async Task<EosException?> TrySetAsync(
        string path,
        ImmutableSortedDictionary<string, string> attributes,
        CancellationToken cancel
    )
    {
        try
        {
            if (!attributes.IsEmpty)
                await client.SetAttributesAsync(path, attributes, cancel: cancel);
            return null;
        }
        catch (EosException refusal) when (refusal.Why != Errno.NoNetwork)
        {
            return refusal;
        }
    }

    private async Task<WorkflowEvent> LoadEventAsync(
        QueueEntry entry,
        ImmutableSortedDictionary<string, string> own,
        CancellationToken cancel
    )
    {
        var named = own.GetValueOrDefault(WorkflowNames.Path, "/");
        var file = await FindFileAsync(entry.File, named, cancel);
        var path = file is null || EventsWithoutFile.Contains(entry.Event) ? named : file.Path;
        var attributes = await OrNullAsync(client.AttributesAsync(path[..Math.Max(1, path.LastIndexOf('/'))], cancel));
        var caller = WorkflowCaller.Parse(own.GetValueOrDefault(WorkflowNames.Caller, ""));
        return new WorkflowEvent(
            entry.Event,
            entry.Workflow,
            caller,
            path,
            entry.File,
            file?.File,
            file?.Parent ?? default,
            attributes ?? NoOptions
        )
        {
            Detail = own.GetValueOrDefault(WorkflowNames.Detail, ""),
            DroppedVersion = own.GetValueOrDefault(WorkflowNames.Version),
        };
    }

    /// <summary>Finds a file by its old path, or else by id. Returns null if it no longer exists.</summary>
    private async Task<FileInformation?> FindFileAsync(FileId file, string path, CancellationToken cancel)
    {
        foreach (var name in (string[])[path, $"fxid:{file}"])
            if (
                await OrNullAsync(client.InfoAsync(name, cancel)) is FileInformation { Path: ['/', ..] } info
                && info.File.Id == file
            )
                return info;
        return null;
    }

    private static async Task<T?> OrNullAsync<T>(Task<T> question)
        where T : class
    {
        try
        {
            return await question;
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory or Errno.NotSupported)
        {
            return null;
        }
    }
}

/// <param name="Failure">Null if the job succeeded or its file no longer exists.</param>
internal sealed record JobEnd(QueueEntry Entry, Refusal? Failure, bool IsRetried);

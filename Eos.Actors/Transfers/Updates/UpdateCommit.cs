using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The only loop that commits an update, for mounts, drafts and the .NET client. Each attempt opens the file, which
/// ends all earlier attempts, even one that a frozen head still holds. The open also shows whether one of them was
/// committed, so the changes are sent again only if they are missing. An instance commits once.
/// </summary>
internal sealed class UpdateCommit(IUpdateWriter writer, TransferRetryPolicy retries)
{
    private const string UnknownAppend =
        "cannot determine whether the append was stored, because too many other appends followed";

    private readonly UpdateFaults _faults = new();

    /// <summary>
    /// The attempts so far. An open ends only those under the same name, so one that a rename has bypassed may still
    /// commit if the file gets its name back.
    /// </summary>
    private readonly List<CommitAttempt> _sent = [];

    /// <summary>Completes when the changes are on stable storage.</summary>
    /// <exception cref="EosException">The error is permanent, or has outlasted the limits of the policy.</exception>
    public async Task RunAsync()
    {
        while (await AttemptAsync() is { } failed)
        {
            await RecoverAsync(failed);
            await writer.PrepareRetryAsync(failed.Error);
        }
    }

    /// <returns>Null if the changes are stored.</returns>
    private async Task<FailedAttempt?> AttemptAsync()
    {
        OpenedAttempt? opened;
        try
        {
            opened = await writer.OpenAsync(new(_faults.Avoided, retries.Excluded));
        }
        catch (Exception failure) when (failure is EosException or TransferFault)
        {
            return new(failure, null, TimeSpan.Zero);
        }

        if (opened is null)
            return null;
        if (!WasStoredBefore(opened))
            return await SendAsync(opened);

        await writer.OnAlreadyStoredAsync(opened.Capability);
        return null;
    }

    /// <exception cref="EosException">The outcome is unknown, and a repetition could do harm.</exception>
    private bool WasStoredBefore(OpenedAttempt next)
    {
        if (_sent.Exists(earlier => earlier.IsRecordedIn(next)))
            return true;
        if (writer.LastAttempt is not { } last)
            return false;
        if (last.WasCommittedBefore(next, writer.Kind) is { } isStored)
            return isStored;
        if (last.HasFailed || writer.Kind == UpdateKind.Write)
            return false;

        throw writer.UnknownOutcomeError(
            writer.Kind == UpdateKind.Append ? UnknownAppend : UpdateAttempt.UnknownResize
        );
    }

    /// <inheritdoc cref="AttemptAsync"/>
    private async Task<FailedAttempt?> SendAsync(OpenedAttempt opened)
    {
        var attempt = CommitAttempt.Of(opened);
        _sent.Add(attempt);
        writer.LastAttempt = attempt;
        var began = retries.Clock.Now;
        try
        {
            await opened.SendAsync();
            return null;
        }
        catch (Exception failure) when (failure is EosException or TransferFault)
        {
            if (failure is TransferFault { MayBeCommitted: false })
                writer.LastAttempt = attempt with { HasFailed = true };
            return new(failure, opened, retries.Clock.Now - began);
        }
    }

    /// <summary>Returns when the next attempt is due, or throws if there is none.</summary>
    private async Task RecoverAsync(FailedAttempt failed)
    {
        // No gateway has opened a follow-up, so it may rest on an old quota or key.
        if (failed is { Opened.Capability.IsFollowUp: true, Failure: TransferFault { IsServerFault: false } })
            return;
        if (failed.Failure is EosException refusal && _faults.StopAvoidingAfter(refusal))
            return;
        if (await writer.TryRecoverAsync(failed.Failure))
            return;

        if (failed is { Opened.IsUpdate: true, Failure: TransferFault fault })
            _faults.Add(fault.Fs, fault.Why, retries.Clock.Now, SilenceOf(fault, failed.TransferTime));
        await retries.DelayOrThrowAsync(failed.Failure, failed.TransferTime, _faults.Explanation);
    }

    /// <summary>Returns for how long a server may have been lost when the attempt noticed it.</summary>
    private static TimeSpan SilenceOf(TransferFault fault, TimeSpan transferTime) =>
        fault.Why switch
        {
            Errno.TimedOut => UpdateFaults.MaxOutage,
            Errno.Communication => transferTime,
            _ => TimeSpan.Zero,
        };

    /// <param name="Opened">The attempt, or null if its open has failed.</param>
    private sealed record FailedAttempt(Exception Failure, OpenedAttempt? Opened, TimeSpan TransferTime)
    {
        public EosException Error => (Failure as TransferFault)?.ToEosException() ?? (EosException)Failure;
    }
}

using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>Decides which queue a workflow entry moves to after a run.</summary>
internal static class RetryRules
{
    private const uint TapeTries = 25,
        TapeDelay = 3600,
        NoticeTries = 10,
        NoticeDelay = 60;

    /// <param name="retries">The number of retries before this run.</param>
    /// <param name="attributes">The attributes of the file's directory.</param>
    /// <returns>The next queue and, for the retry queue, the delay.</returns>
    public static (string Queue, TimeSpan Delay) After(
        WorkflowOutcome outcome,
        string action,
        uint retries,
        string key,
        ImmutableSortedDictionary<string, string> attributes
    )
    {
        if (outcome.Code == 0)
            return (WorkflowNames.Done, default);
        var isProgram = action.StartsWith("bash:", StringComparison.Ordinal);
        var (tries, delay) =
            isProgram ? (0u, 0u)
            : action.StartsWith("proto", StringComparison.Ordinal) ? (TapeTries, TapeDelay)
            : (NoticeTries, NoticeDelay);
        // An interrupted program may have done part of its work, so the retry limit applies to it too.
        var mayPass = !isProgram || (Errno)outcome.Code is Errno.TryAgain or Errno.Interrupted;
        if (!mayPass || retries >= Number("max", tries))
            return (WorkflowNames.Failed, default);
        var isInterrupted = (Errno)outcome.Code == Errno.Interrupted;
        return (WorkflowNames.Retried, TimeSpan.FromSeconds(isInterrupted ? 0 : Number("delay", delay)));

        uint Number(string part, uint defaultValue) =>
            uint.TryParse(attributes.GetValueOrDefault($"{key}.retry.{part}"), CultureInfo.InvariantCulture, out var n)
                ? n
                : defaultValue;
    }
}

using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>The settings for running actions: <c>eos.workflow</c> in eos.reference.conf.</summary>
/// <param name="Programs">The folder of the programs that actions can run.</param>
/// <param name="TapeProgram">Empty if there is no tape system.</param>
/// <param name="MaxConcurrent">The max number of concurrent synchronous actions per node.</param>
internal sealed record WorkflowSettings(
    string Programs,
    string TapeProgram,
    TimeSpan Timeout,
    int MaxConcurrent,
    string MailServer,
    string MailSender
)
{
    public static WorkflowSettings From(Settings s)
    {
        var settings = new WorkflowSettings(
            s.Text("programs"),
            s.Text("tape-program"),
            s.Duration("timeout"),
            s.Int("max-concurrent"),
            s.Text("mail-server"),
            s.Text("mail-sender")
        );
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.Timeout, TimeSpan.FromSeconds(1), "timeout");
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxConcurrent, 1, "max-concurrent");
        return Uri.TryCreate($"smtp://{settings.MailServer}", UriKind.Absolute, out _)
            ? settings
            : throw new ArgumentException($"mail-server: '{settings.MailServer}' is not a valid HOST or HOST:PORT");
    }
}

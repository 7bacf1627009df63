using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>How a node runs actions: `eos.workflow` in eos.reference.conf.</summary>
/// <param name="Programs">The folder of those that actions name.</param>
/// <param name="TapeProgram">Empty: there is no tape system.</param>
/// <param name="MaxConcurrent">Synchronous actions that run at one node.</param>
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
            : throw new ArgumentException($"mail-server: '{settings.MailServer}' is no host with a port");
    }
}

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
        SettingRange.Check("eos.workflow.timeout", settings.Timeout, TimeSpan.FromSeconds(1));
        SettingRange.Check("eos.workflow.max-concurrent", settings.MaxConcurrent, 1);
        return Uri.TryCreate($"smtp://{settings.MailServer}", UriKind.Absolute, out _)
            ? settings
            : throw new ArgumentException(
                $"eos.workflow.mail-server must be HOST:PORT, but is '{settings.MailServer}'"
            );
    }
}

using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>
/// Shows the progress of a recursive operation on one line, in interactive use only. Errors are printed as they occur.
/// </summary>
internal sealed class TreeProgress(Session session, string label)
{
    private readonly ProgressLine _line = new(session);

    /// <summary>Runs a recursive operation with a progress line and returns the exit code.</summary>
    public static async Task<int> ShowAsync(Session session, string done, Func<Action<TreePart>, Task<TreeDone>> work)
    {
        var progress = new TreeProgress(session, done);
        try
        {
            return (int)(await work(progress.Report)).First;
        }
        finally
        {
            progress.Clear();
        }
    }

    public void Report(TreePart part)
    {
        if (part.Faults.Length > 0)
            Clear();
        foreach (var fault in part.Faults)
            session.Terminal.WriteFailure(fault.Why, fault.Text);
        _line.Show($"{label} {part.Files} files, {part.Directories} directories");
    }

    /// <summary>Erases the progress line.</summary>
    public void Clear() => _line.Clear();
}

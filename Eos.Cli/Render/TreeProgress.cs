using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>
/// How far work on a tree is: one line that is written over, for somebody who can see it. Faults are told as they come.
/// </summary>
internal sealed class TreeProgress(Session session, string done)
{
    private readonly ProgressLine _line = new(session);

    /// <summary>Does something with a tree and gives the exit code.</summary>
    public static async Task<int> ShowAsync(Session session, string done, Func<Action<TreePart>, Task<TreeDone>> work)
    {
        var progress = new TreeProgress(session, done);
        try
        {
            return (int)(await work(progress.Take)).First;
        }
        finally
        {
            progress.Clear();
        }
    }

    public void Take(TreePart part)
    {
        if (part.Faults.Length > 0)
            Clear();
        foreach (var fault in part.Faults)
            session.Terminal.WriteFailure(fault.Why, fault.Text);
        _line.Show($"{done} {part.Files} files, {part.Directories} directories");
    }

    /// <summary>Takes the line away.</summary>
    public void Clear() => _line.Clear();
}

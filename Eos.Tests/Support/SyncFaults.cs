using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>
/// A test that has a C compiler make something to preload: skipped without one.
/// </summary>
public sealed class CompilerFactAttribute : FactAttribute
{
    public CompilerFactAttribute() =>
        Skip = Child.Missing("needs cc on Linux (Debian packages gcc and libc6-dev)", "cc");
}

/// <summary>
/// Makes fsync fail in programs that are started with this environment, for the files that a test names.
/// </summary>
internal sealed class SyncFaults : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private SyncFaults() { }

    public static async Task<SyncFaults> MadeAsync()
    {
        var faults = new SyncFaults();
        var made = await Child.RunAsync(
            "cc",
            [
                "-shared",
                "-fPIC",
                "-o",
                faults.Library,
                Path.Combine(AppContext.BaseDirectory, "Support", "sync-faults.c"),
                "-ldl",
            ]
        );
        if (made.Code == 0)
            return faults;
        faults.Dispose();
        throw new InvalidOperationException($"cc: {made.Error}");
    }

    public (string, string?)[] Environment => [("LD_PRELOAD", Library), ("SYNC_FAULTS", Orders)];

    /// <summary>How many fsyncs have failed, or were watched.</summary>
    public long Count => new FileInfo(Orders + ".count") is { Exists: true } count ? count.Length : 0;

    private string Library => _folder.Of("sync-faults.so");

    private string Orders => _folder.Of("orders");

    /// <param name="part">A part of the paths of the files whose fsync fails from now on.</param>
    public void Fail(Errno why, string part)
    {
        File.WriteAllText(Orders + ".new", $"{(int)why} {part}\n");
        File.Move(Orders + ".new", Orders, overwrite: true);
    }

    /// <summary>The fsyncs of these files are counted from now on, and succeed.</summary>
    public void Watch(string part) => Fail(Errno.None, part);

    /// <summary>Returns when the disk has refused several times more: whoever tries again has done so, too.</summary>
    public Task FailsAgainAsync()
    {
        var enough = Count + 6;
        return Eventually.True(() => Count >= enough, "fsync fails again and again");
    }

    /// <summary>Every fsync works again.</summary>
    public void Heal() => File.Delete(Orders);

    public void Dispose() => _folder.Dispose();
}

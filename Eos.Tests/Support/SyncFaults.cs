using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A test that compiles a library to preload. Skipped if there is no C compiler.</summary>
public sealed class CompilerFactAttribute : FactAttribute
{
    public CompilerFactAttribute() =>
        Skip = Child.Missing("needs cc on Linux (Debian packages gcc and libc6-dev)", "cc");
}

/// <summary>Makes fsync fail for selected files in processes that are started with <see cref="Environment"/>.</summary>
internal sealed class SyncFaults : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private SyncFaults() { }

    public static async Task<SyncFaults> CreateAsync()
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

    /// <summary>The number of failed or watched fsync calls.</summary>
    public long Count => new FileInfo(Orders + ".count") is { Exists: true } count ? count.Length : 0;

    private string Library => _folder.Of("sync-faults.so");

    private string Orders => _folder.Of("orders");

    /// <summary>Makes fsync fail for files whose path contains <paramref name="part"/>.</summary>
    public void Fail(Errno why, string part)
    {
        File.WriteAllText(Orders + ".new", $"{(int)why} {part}\n");
        File.Move(Orders + ".new", Orders, overwrite: true);
    }

    /// <summary>Counts the fsync calls for matching files without failing them.</summary>
    public void Watch(string part) => Fail(Errno.None, part);

    /// <summary>Waits for several more fsync failures, so that callers have had time to retry.</summary>
    public Task FailsAgainAsync()
    {
        var enough = Count + 6;
        return Eventually.True(() => Count >= enough, "fsync fails again and again");
    }

    /// <summary>Lets all fsync calls succeed again.</summary>
    public void Heal() => File.Delete(Orders);

    public void Dispose() => _folder.Dispose();
}

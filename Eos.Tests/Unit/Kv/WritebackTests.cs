using System.Runtime.InteropServices;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;
using Microsoft.Win32.SafeHandles;

namespace Eos.Tests.Unit.Kv;

public sealed partial class WritebackTests : IDisposable
{
    private const int Steps = 8;
    private const long CacheStat = 451;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [CacheStatFact]
    public void A_database_that_is_built_without_syncs_leaves_few_dirty_pages()
    {
        var path = _folder.Of("built.db");
        var mark = new StateMark(LogPosition.Start, TimeSpan.Zero, StateFiles.Founders, default);
        using (
            var db = StateDatabase.OpenBuilder(
                path,
                StateFiles.Cluster,
                mark,
                StateFiles.CreateSettings("page-size = 4096")
            )
        )
        {
            db.Run("BEGIN");
            for (var i = 0ul; i < Steps; i++)
                StateTables.Put(db, Eos.Kv.Keys.Number(i), new byte[Writeback.StepBytes]);
            db.Run("COMMIT");
        }

        using var file = File.OpenHandle(path);
        Assert.True(RandomAccess.GetLength(file) > Steps * Writeback.StepBytes);
        Assert.InRange(DirtyBytesOf(file) ?? -1, 0, Steps / 2 * Writeback.StepBytes);
    }

    [Fact]
    public void A_file_that_cannot_be_opened_fails_no_write_and_is_retried_at_the_next_step()
    {
        var attempts = 0;
        var writeback = new Writeback(() => throw new IOException($"attempt {++attempts}"));

        for (var i = 0; i < 2 * Steps; i++)
            writeback.Add(Writeback.StepBytes / 2);

        Assert.Equal(Steps, attempts);
    }

    /// <summary>Returns the file's dirty bytes, or null if the kernel does not report them.</summary>
    private static long? DirtyBytesOf(SafeFileHandle file)
    {
        var counts = new long[5];
        var code = OperatingSystem.IsLinux() ? Call(CacheStat, file, [0, 0], counts, 0) : -1;
        return code == 0 ? counts[1] * Environment.SystemPageSize : null;
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long Call(
        long number,
        SafeFileHandle file,
        [In] long[] range,
        [Out] long[] counts,
        long flags
    );

    private sealed class CacheStatFactAttribute : FactAttribute
    {
        public CacheStatFactAttribute()
        {
            using var folder = new TemporaryFolder();
            using var file = File.OpenHandle(folder.Of("probe"), FileMode.Create, FileAccess.Write);
            Skip = DirtyBytesOf(file) is null
                ? "not supported here: needs the system call cachestat (Linux 6.5)"
                : null;
        }
    }
}

using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Eos.Tests.Support;

/// <summary>
/// Makes fsyncs of one SQLite database in this process fail, including those of its write-ahead log. It patches
/// SQLite's VFS, so that the files opened for this database get a different sync function.
/// </summary>
internal sealed unsafe partial class SqliteFaults : IDisposable
{
    private const int SyncFailed = 1034; // SQLITE_IOERR_FSYNC
    private const int OpenFunction = 40; // offset in sqlite3_vfs
    private const int SyncFunction = 40; // offset in sqlite3_io_methods
    private const int MethodsSize = 152;

    private static readonly ConcurrentDictionary<string, SqliteFaults> Watched = new(StringComparer.Ordinal);
    private static readonly ConcurrentDictionary<nint, SqliteFaults> Files = [];
    private static readonly delegate* unmanaged[Cdecl]<nint, byte*, nint*, int, int*, int> RealOpen;
    private static delegate* unmanaged[Cdecl]<nint*, int, int> _realSync;

    private readonly string _database;
    private int _failures;

    static SqliteFaults()
    {
        SQLitePCL.Batteries_V2.Init();
        var open = (nint*)(FindFileSystem(null) + OpenFunction);
        RealOpen = (delegate* unmanaged[Cdecl]<nint, byte*, nint*, int, int*, int>)*open;
        *open = (nint)(delegate* unmanaged[Cdecl]<nint, byte*, nint*, int, int*, int>)&Open;
    }

    /// <summary>Must be called before the database is opened.</summary>
    public SqliteFaults(string database) => Watched[_database = database] = this;

    /// <summary>Called before each fsync, on its thread.</summary>
    public Action Syncing { get; set; } = () => { };

    /// <summary>Makes the next <c>times</c> fsyncs fail.</summary>
    public void FailNext(int times) => Volatile.Write(ref _failures, times);

    public void Dispose() => Watched.TryRemove(_database, out _);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Open(nint system, byte* name, nint* file, int flags, int* flagsThen)
    {
        var code = RealOpen(system, name, file, flags, flagsThen);
        if (code != SQLitePCL.raw.SQLITE_OK || Marshal.PtrToStringUTF8((nint)name) is not { } path)
            return code;
        if (
            Watched.Values.FirstOrDefault(faults => path.StartsWith(faults._database, StringComparison.Ordinal))
            is not { } watching
        )
            return code;
        var methods = (byte*)NativeMemory.Alloc(MethodsSize); // Never freed; used until the tests end.
        Buffer.MemoryCopy((void*)*file, methods, MethodsSize, MethodsSize);
        _realSync = (delegate* unmanaged[Cdecl]<nint*, int, int>)*(nint*)(methods + SyncFunction);
        *(nint*)(methods + SyncFunction) = (nint)(delegate* unmanaged[Cdecl]<nint*, int, int>)&Sync;
        *file = (nint)methods;
        Files[(nint)file] = watching;
        return code;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Sync(nint* file, int flags)
    {
        var faults = Files[(nint)file];
        faults.Syncing();
        return Interlocked.Decrement(ref faults._failures) >= 0 ? SyncFailed : _realSync(file, flags);
    }

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_vfs_find")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial nint FindFileSystem(byte* name);
}

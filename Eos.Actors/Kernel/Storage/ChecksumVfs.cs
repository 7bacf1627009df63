using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Eos.Kernel;

/// <summary>
/// A SQLite VFS on top of the default one. It passes each page that is read or written to <see cref="PageChecksums"/>,
/// and fails the read of a damaged page with <see cref="ChecksumMismatch"/>.
/// </summary>
internal static unsafe partial class ChecksumVfs
{
    /// <summary>SQLITE_IOERR_DATA.</summary>
    public const int ChecksumMismatch = raw.SQLITE_IOERR | (32 << 8);

    private const string WalSuffix = "-wal";
    private const int MinPageSize = 512;

    /// <summary>SQLITE_IOCAP_SUBPAGE_READ. It lets SQLite read partial pages, which can't be verified.</summary>
    private const int SubpageRead = 0x8000;

    /// <summary>The last version of sqlite3_io_methods without memory-mapped reads.</summary>
    private const int MethodsVersion = 2;

    private static readonly Vfs* Default = FindVfs(null);

    /// <summary>The name under which this VFS is registered.</summary>
    public static string Name { get; } = Register("eos-checksums");

    private static string Register(string name)
    {
        var vfs = (Vfs*)NativeMemory.Alloc((nuint)sizeof(Vfs));
        *vfs = *Default;
        vfs->Version = Math.Min(vfs->Version, 2);
        vfs->Name = Marshal.StringToCoTaskMemUTF8(name);
        vfs->Open = &Open;
        var code = RegisterVfs(vfs, makeDefault: 0);
        return code == raw.SQLITE_OK ? name : throw new SqliteFailure(name, code, "the VFS could not be registered");
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Open(Vfs* vfs, nint name, Shim** file, int flags, int* outFlags)
    {
        var code = Default->Open(Default, name, file, flags, outFlags);
        var isWal = (flags & raw.SQLITE_OPEN_WAL) != 0;
        if (code != raw.SQLITE_OK || name == 0 || !(isWal || (flags & raw.SQLITE_OPEN_MAIN_DB) != 0))
            return code;

        try
        {
            var path = Marshal.PtrToStringUTF8(name)!;
            Attach(file, PageChecksums.Acquire(isWal ? path[..^WalSuffix.Length] : path), isWal);
            return raw.SQLITE_OK;
        }
        catch (Exception e)
        {
            return ToCode(e, raw.SQLITE_CANTOPEN); // SQLite closes the file.
        }
    }

    /// <summary>Replaces the method table pointer at the start of a <c>sqlite3_file</c> with a shim.</summary>
    private static void Attach(Shim** file, PageChecksums checksums, bool isWal)
    {
        var shim = (Shim*)NativeMemory.Alloc((nuint)sizeof(Shim));
        shim->Inner = (IoMethods*)*file;
        shim->Checksums = GCHandle.ToIntPtr(GCHandle.Alloc(checksums));
        shim->IsWal = isWal;
        shim->Methods = *shim->Inner;
        shim->Methods.Version = Math.Min(shim->Inner->Version, MethodsVersion);
        shim->Methods.Close = &Close;
        shim->Methods.Read = &Read;
        shim->Methods.Write = &Write;
        shim->Methods.Truncate = &Truncate;
        shim->Methods.Sync = &Sync;
        shim->Methods.DeviceCharacteristics = &DeviceCharacteristics;
        *file = shim;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Close(Shim** file)
    {
        var shim = *file;
        var code = shim->Inner->Close(file);
        ChecksumsOf(shim).Release();
        GCHandle.FromIntPtr(shim->Checksums).Free();
        NativeMemory.Free(shim);
        return code;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(Shim** file, byte* buffer, int length, long offset)
    {
        var shim = *file;
        var code = shim->Inner->Read(file, buffer, length, offset);
        if (code is not (raw.SQLITE_OK or raw.SQLITE_IOERR_SHORT_READ) || !IsPage(length))
            return code;

        try
        {
            var page = new ReadOnlySpan<byte>(buffer, length);
            var checksums = ChecksumsOf(shim);
            var isIntact = shim->IsWal ? checksums.VerifyFrame(offset, page) : checksums.VerifyPage(offset, page);
            return isIntact ? code : ChecksumMismatch;
        }
        catch (Exception e)
        {
            return ToCode(e, raw.SQLITE_IOERR_READ);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Write(Shim** file, byte* buffer, int length, long offset)
    {
        var shim = *file;
        var code = shim->Inner->Write(file, buffer, length, offset);
        if (code != raw.SQLITE_OK)
            return code;

        try
        {
            var page = new ReadOnlySpan<byte>(buffer, length);
            var checksums = ChecksumsOf(shim);
            if (shim->IsWal && IsPage(length))
                checksums.RecordFrame(offset, page);
            else if (shim->IsWal)
                checksums.ForgetFrame(offset);
            else if (IsPage(length))
                checksums.RecordPage(offset, page);
            if (!shim->IsWal)
                checksums.Writeback.Add(length);
            return code;
        }
        catch (Exception e)
        {
            return ToCode(e, raw.SQLITE_IOERR_WRITE);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Truncate(Shim** file, long size)
    {
        var shim = *file;
        var code = shim->Inner->Truncate(file, size);
        try
        {
            if (code == raw.SQLITE_OK && shim->IsWal)
                ChecksumsOf(shim).TruncateFrames(size);
            else if (code == raw.SQLITE_OK)
                ChecksumsOf(shim).Truncate(size);
            return code;
        }
        catch (Exception e)
        {
            return ToCode(e, raw.SQLITE_IOERR_TRUNCATE);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Sync(Shim** file, int flags)
    {
        var shim = *file;
        var code = shim->Inner->Sync(file, flags);
        try
        {
            if (code == raw.SQLITE_OK && !shim->IsWal)
                ChecksumsOf(shim).Sync();
            return code;
        }
        catch (Exception)
        {
            return raw.SQLITE_IOERR_FSYNC; // Never SQLITE_FULL: a failed sync must not be retried on this connection.
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int DeviceCharacteristics(Shim** file) => (*file)->Inner->DeviceCharacteristics(file) & ~SubpageRead;

    private static PageChecksums ChecksumsOf(Shim* shim) => (PageChecksums)GCHandle.FromIntPtr(shim->Checksums).Target!;

    /// <summary>Checks whether a read or write is a page. All others are headers.</summary>
    private static bool IsPage(int length) => length >= MinPageSize && int.IsPow2(length);

    /// <summary>Converts an exception to a result code, since exceptions must not unwind through SQLite.</summary>
    private static int ToCode(Exception error, int otherwise) =>
        error is IOException { HResult: (int)Errno.NoSpace } ? raw.SQLITE_FULL : otherwise;

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_vfs_find")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial Vfs* FindVfs(byte* name);

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_vfs_register")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial int RegisterVfs(Vfs* vfs, int makeDefault);

    /// <summary><c>sqlite3_vfs</c>, version 2.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Vfs
    {
        public int Version;
        public int FileSize;
        public int MaxPathLength;
        public nint Next;
        public nint Name;
        public nint AppData;
        public delegate* unmanaged[Cdecl]<Vfs*, nint, Shim**, int, int*, int> Open;
        public InlineArray12<nint> OtherMethods;
    }

    /// <summary><c>sqlite3_io_methods</c>, version 2.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct IoMethods
    {
        public int Version;
        public delegate* unmanaged[Cdecl]<Shim**, int> Close;
        public delegate* unmanaged[Cdecl]<Shim**, byte*, int, long, int> Read;
        public delegate* unmanaged[Cdecl]<Shim**, byte*, int, long, int> Write;
        public delegate* unmanaged[Cdecl]<Shim**, long, int> Truncate;
        public delegate* unmanaged[Cdecl]<Shim**, int, int> Sync;
        public InlineArray6<nint> SizeLockAndControlMethods;
        public delegate* unmanaged[Cdecl]<Shim**, int> DeviceCharacteristics;
        public InlineArray4<nint> SharedMemoryMethods;
    }

    /// <summary>The method table of one open file, followed by its state.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Shim
    {
        public IoMethods Methods;
        public IoMethods* Inner;
        public nint Checksums;
        public bool IsWal;
    }
}

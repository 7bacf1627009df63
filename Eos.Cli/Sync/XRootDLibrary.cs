using System.Runtime.InteropServices;
using System.Text;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

internal sealed record XRootDStatus(bool IsDirectory, long Size, DateTimeOffset Modified, ulong Id);

/// <summary>
/// Wraps the POSIX interface of the XRootD client library, which handles authentication and redirects. Calls block, and
/// fail with an <see cref="EosException"/> whose message does not contain the URL.
/// </summary>
internal sealed unsafe partial class XRootDLibrary
{
    private const string SymbolPrefix = "_ZN14XrdPosixXrootd";

    private const int StatusSize = 256;

    /// <summary>The latest time that an <see cref="Instant"/> can hold.</summary>
    private const long MaxSeconds = long.MaxValue / 1_000_000_000;

    private static readonly Lazy<XRootDLibrary> Loaded = new(() => new XRootDLibrary());

    private readonly nint _library;

    private XRootDLibrary()
    {
        const int maxFiles = 1024,
            objectSize = 256;
        // With its default settings, the library waits ten minutes for a server that is down.
        _ = setenv("XRD_CONNECTIONWINDOW", "10", overwrite: 0);
        _ = setenv("XRD_CONNECTIONRETRY", "2", overwrite: 0);
        if (!NativeLibrary.TryLoad("libXrdPosix.so.3", out _library))
            throw new EosException(
                Errno.NotSupported,
                "a root:// source requires libXrdPosix.so.3 from XRootD 5 (Debian package libxrdposix3)"
            );
        ((delegate* unmanaged<void*, int, int, int, void>)Export("C1Eiii"))(
            NativeMemory.AllocZeroed(objectSize),
            -maxFiles,
            0,
            0
        );
        ThreadPool.SetMinThreads(256, 1);
    }

    public static XRootDLibrary Instance => Loaded.Value;

    /// <summary>Returns None unless the checksum is of a known type.</summary>
    public static Checksum ParseChecksum(string name, string hex) =>
        ChecksumNames.TryParse(name, out var type)
        && type is ChecksumType.Adler32 or ChecksumType.Crc32C or ChecksumType.Md5
        && hex.Length > 0
            ? new Checksum(type, hex.ToLowerInvariant().PadLeft(8, '0'))
            : Checksum.None;

    public XRootDStatus Stat(string url)
    {
        var status = new byte[StatusSize];
        var stat = (delegate* unmanaged<byte*, byte*, int>)Export("4StatEPKcP4stat");
        fixed (
            byte* path = Terminated(url),
                into = status
        )
            Check(stat(path, into));
        return ParseStatus(status);
    }

    /// <summary>Opens a file and returns its status. In CERN's EOS, only an open follows a link.</summary>
    public XRootDStatus StatOpened(string url)
    {
        var status = new byte[StatusSize];
        var file = OpenToRead(url);
        try
        {
            fixed (byte* into = status)
                Check(((delegate* unmanaged<int, byte*, int>)Export("5FstatEiP4stat"))(file, into));
            return ParseStatus(status);
        }
        finally
        {
            Close(file);
        }
    }

    public List<string> List(string url)
    {
        const int nameAt = 19;
        var open = (delegate* unmanaged<byte*, nint>)Export("7OpendirEPKc");
        var read = (delegate* unmanaged<nint, byte*, byte**, int>)Export("11Readdir64_rEP11__dirstreamP8dirent64PS3_");
        nint directory;
        fixed (byte* path = Terminated(url))
            directory = open(path);
        Check(directory == 0 ? -1 : 0);
        try
        {
            var names = new List<string>();
            var entry = stackalloc byte[4096];
            for (byte* found; ; names.Add(Marshal.PtrToStringUTF8((nint)(entry + nameAt))!))
            {
                Marshal.SetLastSystemError(0);
                if (read(directory, entry, &found) is not 0 and var errno)
                    throw Failure(errno);
                if (found is null)
                    return names.FindAll(name => name is not ("." or ".."));
            }
        }
        finally
        {
            ((delegate* unmanaged<nint, int>)Export("8ClosedirEP11__dirstream"))(directory);
        }
    }

    /// <summary>Queries a file's checksum. Returns None if the server has no checksum of a known type.</summary>
    public Checksum QueryChecksum(string url)
    {
        var (answer, modified) = (new byte[512], 0L);
        var query = (delegate* unmanaged<byte*, long*, byte*, int, int>)Export("11QueryChksumEPKcRlPci");
        fixed (
            byte* path = Terminated(url),
                into = answer
        )
            if (query(path, &modified, into, answer.Length - 1) <= 0)
                return Checksum.None;
        return
            Encoding.ASCII.GetString(answer).Split(['\0', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
                is [var name, var hex]
            ? ParseChecksum(name, hex)
            : Checksum.None;
    }

    public int OpenToRead(string url)
    {
        var open = (delegate* unmanaged<byte*, int, uint, nint, int>)Export("4OpenEPKcijP16XrdPosixCallBack");
        fixed (byte* path = Terminated(url))
            return (int)Check(open(path, 0, 0, 0));
    }

    public int Read(int file, long offset, Span<byte> into)
    {
        var read = (delegate* unmanaged<int, byte*, nuint, long, nint>)Export("5PreadEiPvml");
        fixed (byte* bytes = into)
            return (int)Check(read(file, bytes, (nuint)into.Length, offset));
    }

    public void Close(int file) => ((delegate* unmanaged<int, int>)Export("5CloseEi"))(file);

    /// <summary>Reads the <c>struct stat</c> of 64-bit Linux.</summary>
    private static XRootDStatus ParseStatus(byte[] status)
    {
        const int idAt = 8,
            sizeAt = 48,
            modifiedAt = 88;
        var modeAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 24 : 16;
        var seconds = Math.Clamp(BitConverter.ToInt64(status, modifiedAt), -MaxSeconds, MaxSeconds);
        return new(
            (LocalKind)(BitConverter.ToUInt16(status, modeAt) >> Modes.TypeShift) == LocalKind.Directory,
            BitConverter.ToInt64(status, sizeAt),
            DateTimeOffset.FromUnixTimeSeconds(seconds),
            BitConverter.ToUInt64(status, idAt)
        );
    }

    private static byte[] Terminated(string text) => [.. Encoding.UTF8.GetBytes(text), 0];

    private static long Check(long result) => result >= 0 ? result : throw Failure(Marshal.GetLastSystemError());

    private static EosException Failure(int errno) =>
        new(
            errno is (int)Errno.NoEntry or (int)Errno.AccessDenied or (int)Errno.NotPermitted
                ? (Errno)errno
                : Errno.InputOutput,
            Marshal.GetPInvokeErrorMessage(errno)
        );

    private nint Export(string name) => NativeLibrary.GetExport(_library, SymbolPrefix + name);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int setenv(string name, string value, int overwrite);
}

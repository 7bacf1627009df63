using System.Runtime.InteropServices;
using System.Text;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Client;

/// <summary>
/// Reads the credential files of a Linux process, which may have fewer rights and another root directory than the
/// reader. Paths are resolved name by name, because the kernel would follow a symbolic link from the reader's root, and
/// would enter a file system that the reader itself serves. The methods may block.
/// </summary>
/// <param name="process">The name of the process in <c>/proc</c>: its id, or <c>self</c>.</param>
/// <param name="skippedDevice">The device of a file system that must not be entered, or null.</param>
internal sealed partial class ProcessFiles(string process, ulong? skippedDevice = null)
{
    private const int MaxFileSize = 1 << 20,
        MaxLinks = 40,
        MaxPathLength = 4096;

    private const int WorkingDirectory = -100,
        OnlyPath = 0x200000,
        CloseOnExec = 0x80000;

    /// <summary><c>AT_EMPTY_PATH</c> and <c>AT_STATX_DONT_SYNC</c>, with which FUSE gets no request.</summary>
    private const int CachedOfDescriptor = 0x5000;

    /// <summary>The fields of <c>statx</c> for the type, mode, owner and inode.</summary>
    private const uint BasicFields = 0x10b;

    /// <summary>The mode bits of a directory such as <c>/tmp</c>: sticky, and writable by others.</summary>
    private static readonly uint SharedDirectory = Modes.Parse("1002");

    private static readonly bool IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    private static readonly int OnlyDirectory = IsArm ? 0x4000 : 0x10000,
        NoFollow = IsArm ? 0x8000 : 0x20000;

    /// <summary>Returns the device that is mounted on a directory, or null if it is not a mount point.</summary>
    public static ulong? DeviceMountedOn(string folder)
    {
        var device = Describe(folder)?.Device;
        return device == Describe(Path.GetDirectoryName(folder) ?? "/")?.Device ? null : device;
    }

    /// <summary>Returns a text that is equal for the processes to which a path means the same.</summary>
    public string ViewOf(string path)
    {
        var root = Describe($"/proc/{process}/root")?.Id;
        var start = path.StartsWith('/') ? root : Describe($"/proc/{process}/cwd")?.Id;
        return $"{Describe($"/proc/{process}/ns/mnt")?.Id} {root} {start}";
    }

    /// <summary>Returns the start of a nonempty regular file that belongs to one of the owners, or else null.</summary>
    public byte[]? Read(string path, params uint[] owners)
    {
        using var found = path.Length < MaxPathLength ? Resolve(path, owners) : null;
        if (found is null || Describe(found) is not { Type: Modes.FileType } status || !owners.Contains(status.Uid))
            return null;

        try
        {
            using var file = File.OpenHandle($"/proc/self/fd/{found.DangerousGetHandle()}", share: FileShare.ReadWrite);
            var bytes = new byte[Math.Min(RandomAccess.GetLength(file), MaxFileSize)];
            return RandomAccess.Read(file, bytes, 0) is > 0 and var length ? bytes[..length] : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static SafeFileHandle Open(SafeFileHandle? directory, string name, int flags = 0)
    {
        var start = directory is null ? WorkingDirectory : (int)directory.DangerousGetHandle();
        var descriptor = OpenAt(start, name, flags | OnlyPath | CloseOnExec, 0);
        GC.KeepAlive(directory);
        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>Opens a name without following it. Only a request for a directory triggers an automount.</summary>
    private static SafeFileHandle OpenEntry(SafeFileHandle directory, string name)
    {
        var entry = Open(directory, name, NoFollow | OnlyDirectory);
        if (!entry.IsInvalid)
            return entry;

        entry.Dispose();
        return Open(directory, name, NoFollow);
    }

    private static Status? Describe(string path)
    {
        using var file = Open(null, path);
        return Describe(file);
    }

    private static Status? Describe(SafeFileHandle file) =>
        !file.IsInvalid && ReadStatus(file, "", CachedOfDescriptor, BasicFields, out var status) == 0 ? status : null;

    private static string? TargetOf(SafeFileHandle link)
    {
        var bytes = new byte[MaxPathLength];
        var length = (int)ReadLink(link, "", bytes, bytes.Length);
        return length > 0 ? Encoding.UTF8.GetString(bytes, 0, length) : null;
    }

    /// <summary>Returns a handle that opens neither devices nor pipes, or null if the path leads nowhere.</summary>
    private SafeFileHandle? Resolve(string path, uint[] owners)
    {
        using var root = Open(null, $"/proc/{process}/root");
        var rootId = Describe(root)?.Id;
        var names = new Stack<string>(Enumerable.Reverse(path.Split('/')));
        var current = Open(null, $"/proc/{process}/{(path.StartsWith('/') ? "root" : "cwd")}");
        var links = 0;
        while (Describe(current) is { } directory && directory.Device != skippedDevice)
        {
            if (!names.TryPop(out var name))
                return current;
            if (name is "" or "." || (name == ".." && directory.Id == rootId))
                continue;

            var entry = OpenEntry(current, name);
            if (Describe(entry) is not { Type: Modes.LinkType } link)
            {
                MoveTo(entry);
                continue;
            }

            var target = TargetOf(entry);
            entry.Dispose();

            // As with the kernel's protected_symlinks, another user must not be able to plant a link in /tmp.
            var isPlanted =
                (directory.Mode & SharedDirectory) == SharedDirectory
                && link.Uid != directory.Uid
                && !owners.Contains(link.Uid);
            if (target is null || isPlanted || ++links > MaxLinks)
                break;

            foreach (var part in Enumerable.Reverse(target.Split('/')))
                names.Push(part);
            if (target.StartsWith('/'))
                MoveTo(Open(null, $"/proc/{process}/root"));
        }

        current.Dispose();
        return null;

        void MoveTo(SafeFileHandle next)
        {
            current.Dispose();
            current = next;
        }
    }

    [LibraryImport("libc", EntryPoint = "openat", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenAt(int directory, string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ReadStatus(SafeFileHandle file, string path, int flags, uint fields, out Status status);

    [LibraryImport("libc", EntryPoint = "readlinkat", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint ReadLink(SafeFileHandle link, string path, [Out] byte[] target, nint size);

    /// <summary><c>struct statx</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(20)]
        public uint Uid;

        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(32)]
        public ulong Inode;

        /// <summary>The major and the minor number.</summary>
        [FieldOffset(136)]
        public ulong Device;

        public readonly uint Type => Mode & Modes.TypeBits;

        public readonly (ulong Device, ulong Inode) Id => (Device, Inode);
    }
}

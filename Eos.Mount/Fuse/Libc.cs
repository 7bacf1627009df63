using System.Runtime.InteropServices;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Wraps the system calls of 64-bit Linux that .NET does not expose.</summary>
internal static unsafe partial class Libc
{
    private const int UnixFamily = 1,
        StreamSocket = 1,
        SetDescriptorFlags = 2,
        CloseOnExec = 1,
        OpenCloseOnExec = 0x80000,
        CreateExclusiveReadWrite = 0xc2,
        Readable = 1,
        NoSignal = 0x4000,
        OnlyPath = 0x200000,
        ReceiveCloseOnExec = 0x40000000;

    public static uint Uid => GetUid();

    public static uint Gid => GetGid();

    private static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    private static bool WasInterrupted => (Errno)Marshal.GetLastPInvokeError() == Errno.Interrupted;

    /// <summary>Creates two connected sockets. Child processes inherit only the second.</summary>
    public static (SafeFileHandle Own, SafeFileHandle Inherited) SocketPair()
    {
        var pair = stackalloc int[2];
        if (
            SocketPair(UnixFamily, StreamSocket, 0, pair) != 0
            || Control(pair[0], SetDescriptorFlags, CloseOnExec) != 0
        )
            throw new EosException((Errno)Marshal.GetLastPInvokeError(), Marshal.GetLastPInvokeErrorMessage());
        return (new SafeFileHandle(pair[0], ownsHandle: true), new SafeFileHandle(pair[1], ownsHandle: true));
    }

    /// <summary>Takes ownership of an inherited descriptor and marks it close-on-exec.</summary>
    public static SafeFileHandle Adopt(int descriptor) =>
        Control(descriptor, SetDescriptorFlags, CloseOnExec) == 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw new EosException(Errno.Invalid, $"descriptor {descriptor} is not open");

    /// <summary>Receives up to eight bytes and an optional descriptor. Returns null if the peer has closed.</summary>
    public static (ulong Data, SafeFileHandle? Descriptor)? Receive(SafeFileHandle socket)
    {
        ulong data = 0;
        var control = default(DescriptorMessage);
        var piece = new IoVector((byte*)&data, sizeof(ulong));
        var message = new Message(&piece, &control);
        nint length;
        do length = ReceiveMessage(socket, &message, ReceiveCloseOnExec);
        while (length < 0 && WasInterrupted);
        if (length <= 0)
            return null;
        return (data, message.ControlLength > 0 ? new SafeFileHandle(control.Descriptor, ownsHandle: true) : null);
    }

    /// <summary>Sends eight bytes and an optional descriptor. Does nothing if the peer has closed.</summary>
    public static void Send(SafeFileHandle socket, ulong data, SafeFileHandle? descriptor)
    {
        var control = new DescriptorMessage((int)(descriptor?.DangerousGetHandle() ?? 0));
        var piece = new IoVector((byte*)&data, sizeof(ulong));
        var message = new Message(&piece, descriptor is null ? null : &control);
        nint length;
        do length = SendMessage(socket, &message, NoSignal);
        while (length < 0 && WasInterrupted);
        GC.KeepAlive(descriptor);
    }

    /// <summary>Waits until a descriptor is readable. Returns false on timeout.</summary>
    public static bool AwaitReadable(SafeFileHandle file, TimeSpan time)
    {
        var wanted = stackalloc int[2] { (int)file.DangerousGetHandle(), Readable };
        int ready;
        do ready = Poll(wanted, 1, (int)time.TotalMilliseconds);
        while (ready < 0 && WasInterrupted);
        return ready > 0;
    }

    /// <summary>Checks for POLLERR, which <c>/dev/fuse</c> reports once its file system is unmounted.</summary>
    public static bool HasPollError(SafeFileHandle file)
    {
        var wanted = stackalloc int[2] { (int)file.DangerousGetHandle(), 0 };
        return Poll(wanted, 1, 0) > 0;
    }

    /// <summary>Creates a file that only the current user can open.</summary>
    public static SafeFileHandle CreatePrivate(string path) =>
        Open(path, CreateExclusiveReadWrite | OpenCloseOnExec, Modes.OwnerReadWrite) is >= 0 and var file
            ? new SafeFileHandle(file, ownsHandle: true)
            : throw new IOException(Marshal.GetLastPInvokeErrorMessage(), Marshal.GetLastPInvokeError());

    /// <summary>Creates a private file with <c>O_TMPFILE</c>. Returns null on failure.</summary>
    public static SafeFileHandle? TryCreateUnnamed(string folder) =>
        Open(folder, (IsArm ? 0x404002 : 0x410002) | OpenCloseOnExec, Modes.OwnerReadWrite) is >= 0 and var file
            ? new SafeFileHandle(file, ownsHandle: true)
            : null;

    /// <summary>Gives a name to a file from <see cref="TryCreateUnnamed"/>.</summary>
    public static bool TryLink(SafeFileHandle file, string path)
    {
        const int workingDirectory = -100,
            followLink = 0x400;
        var source = $"/proc/self/fd/{file.DangerousGetHandle()}";
        return Link(workingDirectory, source, workingDirectory, path, followLink) == 0;
    }

    /// <summary>Detaches this process from its terminal and its standard streams.</summary>
    public static void Detach()
    {
        StartSession();
        using var nothing = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        for (var standard = 0; standard < 3; standard++)
            Duplicate(nothing, standard);
    }

    /// <summary>Writes a warning to the system log.</summary>
    public static void Log(string text) => SystemLog(28, "%s", text);

    /// <summary>Tries to open a directory and returns the error, or <see cref="Errno.None"/> on success.</summary>
    public static Errno TryOpenDirectory(string path)
    {
        var directory = OpenDirectory(path);
        if (directory == 0)
            return (Errno)Marshal.GetLastPInvokeError();
        CloseDirectory(directory);
        return Errno.None;
    }

    /// <summary>Opens a path with O_PATH, so no device or pipe is opened. The handle is invalid on failure.</summary>
    public static SafeFileHandle OpenPathOnly(string path) =>
        new(Open(path, OnlyPath | OpenCloseOnExec, 0), ownsHandle: true);

    /// <summary>Sets the effective uid of this thread only. The libc wrapper would change all threads.</summary>
    public static bool TrySetThreadUid(uint uid) => SystemCall(IsArm ? 147 : 117, -1, (nint)uid, -1) == 0;

    /// <summary>Attaches the user's persistent keyring to this thread (<c>KEYCTL_GET_PERSISTENT</c>).</summary>
    public static bool HasPersistentKeyring(uint uid) => SystemCall(IsArm ? 219 : 250, 22, (nint)uid, -1) > 0;

    public static SafeFileHandle CreateMemoryFile() => new(MakeInMemory("eos-mount", CloseOnExec), ownsHandle: true);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(SafeFileHandle file, Span<byte> into, nint length);

    [LibraryImport("libc", EntryPoint = "writev", SetLastError = true)]
    public static partial nint Write(SafeFileHandle file, IoVector* pieces, int count);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "linkat", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(int fromDirectory, string from, int toDirectory, string to, int flags);

    [LibraryImport("libc", EntryPoint = "memfd_create", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int MakeInMemory(string name, uint flags);

    [LibraryImport("libc", EntryPoint = "socketpair", SetLastError = true)]
    private static partial int SocketPair(int family, int type, int protocol, int* pair);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(int descriptor, int command, int value);

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    private static partial nint SendMessage(SafeFileHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(int* wanted, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    private static partial nint ReceiveMessage(SafeFileHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "opendir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint OpenDirectory(string path);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial void CloseDirectory(nint directory);

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial void StartSession();

    [LibraryImport("libc", EntryPoint = "dup2")]
    private static partial void Duplicate(SafeFileHandle file, int descriptor);

    [LibraryImport("libc", EntryPoint = "syslog", StringMarshalling = StringMarshalling.Utf8)]
    private static partial void SystemLog(int priority, string format, string text);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint SystemCall(nint number, nint first, nint second, nint third);

    [LibraryImport("libc", EntryPoint = "getuid")]
    private static partial uint GetUid();

    [LibraryImport("libc", EntryPoint = "getgid")]
    private static partial uint GetGid();

    /// <summary>`struct iovec`.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public readonly struct IoVector(byte* bytes, int length)
    {
        private readonly byte* _bytes = bytes;
        private readonly nint _length = length;
    }

    /// <summary>`struct msghdr`.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 56)]
    private struct Message(IoVector* piece, DescriptorMessage* control)
    {
        [FieldOffset(16)]
        public IoVector* Pieces = piece;

        [FieldOffset(24)]
        public nuint PieceCount = 1;

        [FieldOffset(32)]
        public DescriptorMessage* Control = control;

        [FieldOffset(40)]
        public nuint ControlLength = control is null ? 0 : (nuint)sizeof(DescriptorMessage);
    }

    /// <summary>`struct cmsghdr` with one descriptor.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 24)]
    private struct DescriptorMessage(int descriptor)
    {
        [FieldOffset(0)]
        public nuint Length = 20;

        /// <summary>`SOL_SOCKET`.</summary>
        [FieldOffset(8)]
        public int Level = 1;

        /// <summary>`SCM_RIGHTS`.</summary>
        [FieldOffset(12)]
        public int Type = 1;

        [FieldOffset(16)]
        public int Descriptor = descriptor;
    }
}

using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Eos.Kernel;

/// <summary>A system user and all its groups, with the primary group first.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SystemUser(string Name, uint Uid, ImmutableArray<SystemGroup> Groups);

[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SystemGroup(uint Gid, string Name);

/// <summary>
/// Looks up users and groups through the C library (local files, sssd, LDAP), which may be slow. Methods return null if
/// the name or id is unknown or the lookup fails.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class SystemUsers
{
    private const int BufferTooSmall = 34; // ERANGE
    private const int InitialBufferSize = 16 << 10,
        MaxBufferSize = 4 << 20;
    private const int InitialGroups = 64,
        MaxGroups = 1 << 16;

    private delegate int LookupCall(out Entry entry, nint buffer, nint size, out nint found);

    public static string? User(uint uid) =>
        Lookup((out Entry e, nint b, nint s, out nint f) => UserOf(uid, out e, b, s, out f))?.Name;

    public static string? Group(uint gid) =>
        Lookup((out Entry e, nint b, nint s, out nint f) => GroupOf(gid, out e, b, s, out f))?.Name;

    public static uint? Uid(string name) =>
        Lookup((out Entry e, nint b, nint s, out nint f) => UserNamed(name, out e, b, s, out f))?.Id;

    public static uint? Gid(string name) =>
        Lookup((out Entry e, nint b, nint s, out nint f) => GroupNamed(name, out e, b, s, out f))?.Id;

    /// <summary>Looks up a user on another thread.</summary>
    /// <exception cref="TimeoutException">The lookup took longer than the limit.</exception>
    public static Task<SystemUser?> FindAsync(uint uid, TimeSpan limit) => Task.Run(() => Find(uid)).WaitAsync(limit);

    /// <summary>Looks up a user's uid and primary gid by name. <inheritdoc cref="FindAsync(uint, TimeSpan)"/></summary>
    public static Task<(uint Uid, uint Gid)?> FindAsync(string name, TimeSpan limit) =>
        Task.Run(() => Find(name)).WaitAsync(limit);

    private static (uint Uid, uint Gid)? Find(string name) =>
        Lookup((out Entry e, nint b, nint s, out nint f) => UserNamed(name, out e, b, s, out f)) is var (_, uid, gid)
            ? (uid, gid)
            : null;

    private static SystemUser? Find(uint uid)
    {
        if (
            Lookup((out Entry e, nint b, nint s, out nint f) => UserOf(uid, out e, b, s, out f))
            is not var (name, _, own)
        )
            return null;
        var groups = GroupsOf(name, own).Prepend(own).Distinct();
        return new SystemUser(name, uid, [.. groups.Select(gid => new SystemGroup(gid, Group(gid) ?? ""))]);
    }

    private static uint[] GroupsOf(string name, uint own)
    {
        for (var count = InitialGroups; count <= MaxGroups; count *= 8)
        {
            var groups = new uint[count];
            var found = count;
            if (GroupList(name, own, groups, ref found) >= 0)
                return groups[..found];
        }
        return [];
    }

    private static (string Name, uint Id, uint Group)? Lookup(LookupCall call)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        for (var size = InitialBufferSize; size <= MaxBufferSize; size *= 4)
        {
            var buffer = Marshal.AllocHGlobal(size);
            try
            {
                var error = call(out var entry, buffer, size, out var found);
                if (error == BufferTooSmall)
                    continue;
                var isFound = error == 0 && found != 0 && entry.Name != 0;
                return isFound && Marshal.PtrToStringUTF8(entry.Name) is { Length: > 0 } name
                    ? (name, entry.Id, entry.Group)
                    : null;
            }
            finally
            {
                Marshal.FreeHGlobal(buffer);
            }
        }
        return null;
    }

    /// <summary><c>struct passwd</c>, which also serves as <c>struct group</c>: their first fields match.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Entry
    {
        public nint Name;
        public nint Password;
        public uint Id;
        public uint Group;
        public nint Comment;
        public nint Home;
        public nint Shell;
    }

    [LibraryImport("libc", EntryPoint = "getpwuid_r")]
    private static partial int UserOf(uint uid, out Entry entry, nint buffer, nint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrgid_r")]
    private static partial int GroupOf(uint gid, out Entry entry, nint buffer, nint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getpwnam_r", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UserNamed(string name, out Entry entry, nint buffer, nint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrnam_r", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GroupNamed(string name, out Entry entry, nint buffer, nint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrouplist", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GroupList(string user, uint group, [Out] uint[] groups, ref int count);
}

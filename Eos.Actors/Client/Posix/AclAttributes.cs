using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Eos.Api;

namespace Eos.Client;

/// <summary>Converts POSIX ACLs to and from Linux's xattr format: a version, then (tag, bits, id) entries.</summary>
internal static class AclAttributes
{
    private const int Version = 2,
        HeaderSize = 4,
        EntrySize = 8;

    /// <summary>The tags in the order of their Linux bit values. Uppercase marks entries with an id.</summary>
    private const string Tags = "uUgGmo";

    /// <summary>Returns the Eos attribute key for a Linux ACL attribute, or null for any other name.</summary>
    public static string? KeyOf(string name) =>
        name switch
        {
            "system.posix_acl_access" => PosixAcl.AccessKey,
            "system.posix_acl_default" => PosixAcl.DefaultKey,
            _ => null,
        };

    public static string? NameOf(string key) =>
        key switch
        {
            PosixAcl.AccessKey => "system.posix_acl_access",
            PosixAcl.DefaultKey => "system.posix_acl_default",
            _ => null,
        };

    public static byte[] Encode(PosixAcl acl)
    {
        // Linux requires a mask entry if there are named entries.
        if (acl.IsExtended && acl.Find('m') is null)
            acl = PosixAcl.Of(acl.Entries.Add(new('m', null, (acl.Mode >> 3) & 7)));
        List<uint> fields = [Version];
        foreach (var entry in acl.Entries)
        {
            var tag = 1u << Tags.IndexOf(entry.Id is null ? entry.Tag : char.ToUpperInvariant(entry.Tag));
            fields.AddRange(tag | (entry.Bits << 16), entry.Id ?? uint.MaxValue);
        }
        return MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(fields)).ToArray();
    }

    /// <summary>Decodes an ACL attribute that the kernel has already validated.</summary>
    public static PosixAcl Decode(ReadOnlySpan<byte> bytes)
    {
        var entries = new List<PosixAclEntry>();
        for (var at = HeaderSize; at + EntrySize <= bytes.Length; at += EntrySize)
        {
            var tag = Tags[Math.Min(Tags.Length - 1, int.TrailingZeroCount(bytes[at]))];
            var id = BinaryPrimitives.ReadUInt32LittleEndian(bytes[(at + 4)..]);
            entries.Add(new(char.ToLowerInvariant(tag), char.IsUpper(tag) ? id : null, bytes[at + 2] & 7u));
        }
        return PosixAcl.Of(entries);
    }
}

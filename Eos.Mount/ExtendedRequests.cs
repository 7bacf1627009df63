using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles extended attributes: stored <c>user.*</c> and <c>sys.*</c>, and computed <c>eos.*</c>.</summary>
internal sealed class ExtendedRequests(MountContext mount)
{
    private const uint XattrCreate = 1,
        XattrReplace = 2;

    /// <summary>ERANGE.</summary>
    private const Errno BufferTooSmall = (Errno)34;

    public async Task GetAsync(FuseRequest request)
    {
        var room = request.U32();
        var key = NameBytes.ToKey(request.Skip(4).ReadName());
        if (AclAttributes.KeyOf(key) is { } stored)
        {
            SendValue(request, room, AclAttributes.Encode(await FindAclAsync(request, stored) ?? throw Missing(key)));
            return;
        }
        var value = key.StartsWith("eos.", StringComparison.Ordinal)
            ? await GetComputedAsync(request, key)
            : await FindAsync(request, key);
        if (value is null)
            request.Fail(Errno.NoData); // The kernel queries file capabilities before writes.
        else
            SendValue(request, room, AttributeBytes.Decode(value));
    }

    /// <summary>Lists attribute names. Rules, locks and bucket settings are hidden to prevent copying.</summary>
    public async Task ListAsync(FuseRequest request)
    {
        var keys = (await ReadAsync(request))
            .Keys.Where(key =>
                PosixAcl.IsKey(key)
                || (key.StartsWith("user.", StringComparison.Ordinal) && !ObjectAttributes.IsBucketSetting(key))
            )
            .Select(key => AclAttributes.NameOf(key) ?? key);
        SendValue(
            request,
            request.U32(),
            [.. keys.SelectMany(key => NameBytes.ToBytes(NameBytes.FromKey(key) + '\0'))]
        );
    }

    public async Task SetAsync(FuseRequest request)
    {
        var size = (int)request.U32();
        var flags = request.U32();
        var key = NameBytes.ToKey(request.ReadName());
        var bytes = request.ReadBytes(size);
        var value = AttributeBytes.Encode(bytes.Span);
        if (AclAttributes.KeyOf(key) is { } stored)
        {
            var acl = AclAttributes.Decode(bytes.Span);
            // This ACL only sets the mode, and programs fall back to chmod after ENOTSUP.
            if (stored == PosixAcl.AccessKey && !acl.IsExtended && await FindAclAsync(request, stored) is null)
                throw new EosException(Errno.NotSupported, "the ACL is equivalent to the file mode; use chmod");
            (key, value) = (stored, $"{acl}");
        }
        if ((flags & XattrReplace) != 0 && await FindAsync(request, key) is null)
            throw Missing(key);
        if (mount.Nodes[request.Node].Unnamed is { Attributes: var unstored } && IsStored(key))
        {
            if ((flags & XattrCreate) != 0 && unstored.ContainsKey(key))
                throw new EosException(Errno.Exists, $"attribute '{key}' already exists");
            if (unstored.Sum(one => one.Key.Length + one.Value.Length) + value.Length > AttributeRules.MaxAll)
                throw new EosException(Errno.NoSpace, "the attributes are too large");
            unstored[key] = value;
            return;
        }

        var path = await PathToChangeAsync(request, key);
        await SendAsync(request, head => new ChangeAttributes(
            head,
            path,
            NoOptions.Add(key, value),
            "",
            (flags & XattrCreate) != 0
        ));
        if (PosixAcl.IsKey(key))
        {
            mount.Nodes[request.Node].Open?.Changes?.Defer(settings => settings with { Mode = null });
            await mount.Locator.LocateAsync(mount.Nodes[request.Node], request.Caller);
            mount.Channel.InvalidateAttributes(request.Node);
        }
    }

    public async Task RemoveAsync(FuseRequest request)
    {
        var name = NameBytes.ToKey(request.ReadName());
        var key = AclAttributes.KeyOf(name) ?? name;
        if (mount.Nodes[request.Node].Unnamed?.Attributes.Remove(key) == true)
            return;
        if (key == PosixAcl.DefaultKey && mount.Nodes[request.Node].CopiedToTeamBy == request.Pid)
            return;
        if (key != name && await FindAclAsync(request, key) is null)
            return;
        var path = await PathToChangeAsync(request, key);
        await SendAsync(request, head => new ChangeAttributes(head, path, NoOptions, key, false));
    }

    private static bool IsStored(string key) =>
        key.StartsWith("user.", StringComparison.Ordinal) || key.StartsWith("sys.", StringComparison.Ordinal);

    private static EosException Missing(string key) => new(Errno.NoData, $"attribute '{key}' is not set");

    /// <param name="room">The size of the caller's buffer, or 0 to query the required size.</param>
    public static void SendValue(FuseRequest request, uint room, byte[] value)
    {
        if (room == 0)
            request.Respond(new FuseResponse().U32((uint)value.Length).U32(0));
        else if (room < value.Length)
            request.Fail(BufferTooSmall);
        else
            request.Respond(value);
    }

    private Task<bool> SendAsync(FuseRequest request, Func<Head, IRequest> change) =>
        mount.OwnChanges.TrackAttributesAsync(mount.Nodes[request.Node], request.Caller, () =>
            mount.PendingRequests.SendOnceAsync(request, change)
        );

    private async Task<string> PathToChangeAsync(FuseRequest request, string key)
    {
        var node = mount.Nodes[request.Node];
        if (!IsStored(key) || Node.TypeOf(node.Stored) == Modes.LinkType)
            throw new EosException(Errno.NotSupported, $"attribute '{key}' is not supported on this file");
        return await mount.Walker.ConfirmIfByNameAsync(node, request)
            ? Address.Of(node).Path
            : await mount.Locator.LocateAsync(node, request.Caller);
    }

    /// <summary>Returns an ACL or null. Entries without attributes need no request, which helps <c>ls -l</c>.</summary>
    private async Task<PosixAcl?> FindAclAsync(FuseRequest request, string key)
    {
        var known = mount.Nodes[request.Node].Stored.Attributes;
        if (!known.Extended || await FindAsync(request, key) is not { } text)
            return null;
        return key == PosixAcl.AccessKey ? PosixAcl.Parse(text)?.WithMode(known.Mode) : PosixAcl.Parse(text);
    }

    private async Task<string?> FindAsync(FuseRequest request, string key) =>
        IsStored(key) ? (await ReadAsync(request)).GetValueOrDefault(key) : null;

    private async Task<IReadOnlyDictionary<string, string>> ReadAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        if (node.IsRemoved || Node.TypeOf(node.Stored) == Modes.LinkType)
            return node.Unnamed?.Attributes ?? [];

        var client = request.Caller;
        var list = await mount.Locator.WithAddressAsync(node, client, at =>
            client.AskAsync<AttributeList>(head => new ReadAttributes(at.ApplyTo(head), at.Path), default)
        );
        return list.Attributes;
    }

    private async Task<string?> GetComputedAsync(FuseRequest request, string key)
    {
        var node = mount.Nodes[request.Node];
        await mount.Locator.LocateAsync(node, request.Caller);
        return (key, node.IsDirectory) switch
        {
            ("eos.name", _) => NodeTable.PathOf(node),
            ("eos.btime", _) => node.Stored.Attributes.Times.Born.ToString(),
            ("eos.tsize", true) => $"{node.Stored.Size}",
            ("eos.checksum", false) => node.Stored.Checksum.Hex,
            _ => null,
        };
    }
}

using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>
/// Handles <c>fattr</c> on an open file, as used by <c>xrdcp --xattr</c>. A data server has no user identities, so the
/// capability decides: a reader may get the <c>user.</c> attributes, and the file's creator may set them. They are
/// stored at close.
/// </summary>
/// <param name="gateway">Returns a client that acts as root.</param>
internal sealed class OpenAttributes(Func<EosClient> gateway, Fst.Capability capability)
{
    private const string UserPrefix = "user.";
    private const string AclAttribute = "user.acl";
    private const int MaxCharacters = 1 << 20;

    private readonly Dictionary<string, string> _pending = [];

    public async Task<Reply> AnswerAsync(Request request, FileId file, CancellationToken cancel)
    {
        const int withValues = 0x10;
        var asked = AttributeRequest.Parse(request);
        if (
            asked.Action == AttributeAction.Set
            && capability is { Operation: Fst.CapabilityOperation.Write, Updates: null }
        )
            return Buffer(asked);
        if (asked.Action is AttributeAction.Set or AttributeAction.Remove)
            return Reply.Error(RootError.Unsupported, "attributes of an existing file must be changed by path");
        if (capability.IsWriteOnly)
            return Reply.Error(Errno.AccessDenied, "no permission to read");

        var all = (await gateway().AttributesAsync(PathOf(file), cancel))
            .Where(pair => pair.Key.StartsWith(UserPrefix, StringComparison.Ordinal))
            .ToDictionary();
        return asked.Action == AttributeAction.Get
            ? AttributeReply.OfValues(asked.Names, all)
            : AttributeReply.OfList(all, (request.Byte(10) & withValues) != 0);
    }

    /// <summary>Stores the buffered attributes. Call after the file has been committed.</summary>
    public Task StoreAsync(FileId file) =>
        _pending.Count == 0 ? Task.CompletedTask : gateway().SetAttributesAsync(PathOf(file), _pending);

    private Reply Buffer(AttributeRequest asked)
    {
        lock (_pending)
        {
            if (_pending.Concat(asked.Pairs).Sum(pair => (long)pair.Key.Length + pair.Value.Length) > MaxCharacters)
                return Reply.Error(
                    Errno.TooBig,
                    $"the attributes of an open file may have at most {MaxCharacters} characters in total"
                );
            foreach (var (name, value) in asked.Pairs.Where(pair => IsSettable(pair.Key)))
                _pending[name] = value;
        }
        return AttributeReply.OfNames(asked.Names, name =>
            IsSettable(name) ? 0 : RootErrors.NumberOf(Errno.NotPermitted)
        );
    }

    private static bool IsSettable(string name) =>
        name.StartsWith(UserPrefix, StringComparison.Ordinal) && name != AclAttribute;

    private static string PathOf(FileId file) => $"fxid:{file}";
}

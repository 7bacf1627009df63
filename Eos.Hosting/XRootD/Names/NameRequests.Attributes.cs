using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Handles <c>fattr</c> requests for extended attributes.</summary>
internal sealed partial class NameRequests
{
    private async Task<Reply> ChangeAttributesAsync(Request request, CancellationToken cancel)
    {
        const int onlyNew = 1,
            withValues = 0x10;
        var asked = AttributeRequest.Parse(request);
        if (asked.Path.Length == 0)
            throw new RootException(RootError.FileNotOpen, "the request does not refer to an open file");
        var path = RootPath.Parse(asked.Path);
        var caller = ClientFor(path);
        switch (asked.Action)
        {
            case AttributeAction.Set:
                await caller.SetAttributesAsync(path.Path, asked.Pairs, (request.Byte(10) & onlyNew) != 0, cancel);
                return AttributeReply.OfNames(asked.Names, _ => 0);
            case AttributeAction.List:
                var all = await caller.AttributesAsync(path.Path, cancel);
                return AttributeReply.OfList(all, (request.Byte(10) & withValues) != 0);
            case AttributeAction.Get:
                return AttributeReply.OfValues(asked.Names, await caller.AttributesAsync(path.Path, cancel));
            default:
                return AttributeReply.OfNames(asked.Names, await RemoveAsync(caller, path.Path, asked.Names, cancel));
        }
    }

    private static async Task<Func<string, RootError>> RemoveAsync(
        EosClient caller,
        string path,
        IEnumerable<string> names,
        CancellationToken cancel
    )
    {
        var missing = new HashSet<string>();
        foreach (var name in names)
        {
            try
            {
                await caller.RemoveAttributeAsync(path, name, cancel);
            }
            catch (EosException refusal) when (refusal.Why == Errno.NoData)
            {
                missing.Add(name);
            }
        }
        return name => missing.Contains(name) ? RootError.NoAttribute : 0;
    }
}

internal enum AttributeAction : byte
{
    Remove = 0,
    Get = 1,
    List = 2,
    Set = 3,
}

/// <summary>A parsed <c>fattr</c> request, with attribute names in their EOS form.</summary>
internal sealed record AttributeRequest(
    AttributeAction Action,
    string Path,
    ImmutableArray<string> Names,
    ImmutableArray<string> Values
)
{
    private const string UserPrefix = "user.";
    private const string SystemPrefix = "sys.";

    public IEnumerable<KeyValuePair<string, string>> Pairs => Names.Zip(Values, KeyValuePair.Create);

    /// <exception cref="EosException">EINVAL: the request is truncated, or its action is unknown.</exception>
    public static AttributeRequest Parse(Request request)
    {
        var action = (AttributeAction)request.Byte(8);
        var reader = new SequenceReader<byte>(new ReadOnlySequence<byte>(request.Payload));
        if (action > AttributeAction.Set)
            throw new EosException(Errno.Invalid, $"unknown attribute action {(int)action}");
        // The NUL terminator may be missing if the payload is only a path.
        var path = reader.TryReadTo(out ReadOnlySpan<byte> before, (byte)0) ? Request.TextOf(before) : request.Text;
        var names = ImmutableArray.CreateBuilder<string>();
        var values = ImmutableArray.CreateBuilder<string>();
        for (var i = 0; i < request.Byte(9) && action != AttributeAction.List; i++)
        {
            if (!reader.TryReadBigEndian(out short _) || !reader.TryReadTo(out ReadOnlySpan<byte> name, (byte)0))
                throw CreateTruncatedError();
            names.Add(ToEos(Request.TextOf(name)));
        }
        for (var i = 0; i < names.Count && action == AttributeAction.Set; i++)
        {
            if (!reader.TryReadBigEndian(out int length) || length < 0 || !reader.TryReadExact(length, out var value))
                throw CreateTruncatedError();
            values.Add(Request.TextOf(value.ToArray()));
        }
        return new AttributeRequest(action, path, names.ToImmutable(), values.ToImmutable());
    }

    /// <summary>Adds the prefix <c>user.</c> to a name that starts with neither <c>user.</c> nor <c>sys.</c>.</summary>
    public static string ToEos(string name) =>
        name.StartsWith(SystemPrefix, StringComparison.Ordinal) || name.StartsWith(UserPrefix, StringComparison.Ordinal)
            ? name
            : UserPrefix + name;

    public static string ToClient(string name) =>
        name.StartsWith(UserPrefix, StringComparison.Ordinal) ? name[UserPrefix.Length..] : name;

    private static EosException CreateTruncatedError() => new(Errno.Invalid, "the list of attributes is truncated");
}

/// <summary>Builds the responses to <c>fattr</c> requests.</summary>
internal static class AttributeReply
{
    /// <summary>Builds a response with an error code for each name, where 0 means success.</summary>
    public static Reply OfNames(IReadOnlyList<string> names, Func<string, RootError> errorOf)
    {
        var body = new ArrayBufferWriter<byte>();
        WriteNames(body, names, errorOf);
        return Reply.Ok(body.WrittenMemory);
    }

    public static Reply OfValues(IReadOnlyList<string> names, IReadOnlyDictionary<string, string> all)
    {
        var body = new ArrayBufferWriter<byte>();
        WriteNames(body, names, name => all.ContainsKey(name) ? 0 : RootError.NoAttribute);
        foreach (var name in names)
            WriteValue(body, all.GetValueOrDefault(name, ""));
        return Reply.Ok(body.WrittenMemory);
    }

    public static Reply OfList(IReadOnlyDictionary<string, string> all, bool withValues)
    {
        var body = new ArrayBufferWriter<byte>();
        foreach (var (name, value) in all)
        {
            WriteName(body, name);
            if (withValues)
                WriteValue(body, value);
        }
        return Reply.Ok(body.WrittenMemory);
    }

    private static void WriteNames(
        ArrayBufferWriter<byte> to,
        IReadOnlyList<string> names,
        Func<string, RootError> errorOf
    )
    {
        to.Write([(byte)names.Count(name => errorOf(name) != 0), (byte)names.Count]);
        foreach (var name in names)
        {
            BinaryPrimitives.WriteUInt16BigEndian(to.GetSpan(2), (ushort)errorOf(name));
            to.Advance(2);
            WriteName(to, name);
        }
    }

    private static void WriteName(ArrayBufferWriter<byte> to, string name) =>
        to.Write(Encoding.UTF8.GetBytes(AttributeRequest.ToClient(name) + "\0"));

    private static void WriteValue(ArrayBufferWriter<byte> to, string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        BinaryPrimitives.WriteInt32BigEndian(to.GetSpan(4), bytes.Length);
        to.Advance(4);
        to.Write(bytes);
    }
}

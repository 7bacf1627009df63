using System.Globalization;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using static Eos.Host.Http.DavXml;

namespace Eos.Host.Http;

/// <summary>Handles client-defined properties, each stored as XML in an attribute <c>user.dav.NAME</c>.</summary>
internal static class DeadProperties
{
    /// <summary>The only properties in the <c>DAV:</c> namespace that clients may set.</summary>
    private static readonly string[] Writable = ["displayname", "getcontentlanguage"];

    /// <summary>The property with which ownCloud clients set the modification time. It is not stored.</summary>
    private static XName LastModified => Dav + "lastmodified";

    /// <summary>The property with which Windows sets the modification time. It is also stored.</summary>
    private static XName Win32LastModified => "{urn:schemas-microsoft-com:}Win32LastModifiedTime";

    public static IEnumerable<XElement> FromAttributes(IReadOnlyDictionary<string, string> attributes) =>
        from attribute in attributes
        where attribute.Key.StartsWith(DavRules.PropertyPrefix, StringComparison.Ordinal)
        let property = ParseStored(attribute.Value)
        where property is not null && KeyOf(property.Name) == attribute.Key && !IsProtected(property.Name)
        select property;

    /// <summary>Handles PROPPATCH. If any change is rejected, none is applied.</summary>
    public static async Task PatchAsync(NamespaceCall call)
    {
        await call.Client.StatStoredAsync(call.Name, call.Cancel);
        var update = await ReadAsync(call, "propertyupdate");
        var changes = new Dictionary<XName, XElement?>();
        foreach (
            var step in update?.Elements().Where(step => step.Name == Dav + "set" || step.Name == Dav + "remove") ?? []
        )
        {
            foreach (var property in step.Elements(Dav + "prop").Elements())
                changes[property.Name] = step.Name == Dav + "set" ? WithLanguage(property) : null;
        }

        if (changes.Count == 0)
            throw new EosException(Errno.Invalid, "the request does not change any property");
        await Preconditions.CheckAsync(call);
        var isRefused = changes.Any(change => Validate(change.Key, change.Value) is not null);
        if (!isRefused)
            await ApplyAsync(call, changes);

        var url = call.UrlOf(call.Path);
        var response = Response(url, changes.Keys.Select(name => (StatusOf(name), new XElement(name))));
        await SendXmlAsync(
            call,
            StatusCodes.Status207MultiStatus,
            "multistatus",
            new[] { response }.ToAsyncEnumerable()
        );

        int StatusOf(XName name) =>
            Validate(name, changes[name])
            ?? (isRefused ? StatusCodes.Status424FailedDependency : StatusCodes.Status200OK);
    }

    /// <summary>Replaces the properties of a copy with those of its source.</summary>
    public static async Task CopyAsync(NamespaceCall call, string from, string to)
    {
        var changes = new Dictionary<string, string>();
        foreach (var property in FromAttributes(await call.Client.AttributesAsync(to, call.Cancel)))
            changes[KeyOf(property.Name)] = "";
        foreach (var property in FromAttributes(await call.Client.AttributesAsync(from, call.Cancel)))
            changes[KeyOf(property.Name)] = TextOf(property);
        if (changes.Count > 0)
            await call.Client.SetAttributesAsync(to, changes, cancel: call.Cancel);
    }

    /// <summary>Returns the error status for a rejected change, or null. A null value removes the property.</summary>
    private static int? Validate(XName name, XElement? value)
    {
        if (name == LastModified && value is not null)
            return ParseTime(value) is null ? StatusCodes.Status409Conflict : null;
        return IsProtected(name) ? StatusCodes.Status403Forbidden : null;
    }

    private static async Task ApplyAsync(NamespaceCall call, Dictionary<XName, XElement?> changes)
    {
        var attributes = changes
            .Where(change => change.Key != LastModified)
            .ToDictionary(change => KeyOf(change.Key), change => change.Value is { } value ? TextOf(value) : "");
        if (attributes.Count > 0)
            await call.Client.SetAttributesAsync(call.Name, attributes, cancel: call.Cancel);

        var time = changes.GetValueOrDefault(LastModified) ?? changes.GetValueOrDefault(Win32LastModified);
        if (time is not null && ParseTime(time) is { } modified)
            await call.Client.AskAsync<GatewayProtocol.Done>(
                head => new MountProtocol.ChangeTimes(head, call.Name, Accessed: null, modified),
                call.Cancel
            );
    }

    /// <summary>Parses Unix seconds or an HTTP date. Returns null if the value is invalid or out of range.</summary>
    private static Instant? ParseTime(XElement property)
    {
        const long nanosecondsPerSecond = 1_000_000_000;
        const long maxSeconds = long.MaxValue / nanosecondsPerSecond;
        if (HeaderUtilities.TryParseDate(property.Value.Trim(), out var date))
            return FromSeconds(date.ToUnixTimeSeconds());
        return long.TryParse(property.Value, CultureInfo.InvariantCulture, out var number) ? FromSeconds(number) : null;

        static Instant? FromSeconds(long seconds) =>
            seconds is >= -maxSeconds and <= maxSeconds ? new Instant(seconds * nanosecondsPerSecond) : null;
    }

    private static bool IsProtected(XName name) => name.Namespace == Dav && !Writable.Contains(name.LocalName);

    private static string KeyOf(XName name) => DavRules.PropertyPrefix + Uri.EscapeDataString(name.ToString());

    /// <summary>Copies the inherited <c>xml:lang</c> to the property, since it is part of the value.</summary>
    private static XElement WithLanguage(XElement property)
    {
        var language = XNamespace.Xml + "lang";
        property.SetAttributeValue(language, property.AncestorsAndSelf().Attributes(language).FirstOrDefault()?.Value);
        return property;
    }
}

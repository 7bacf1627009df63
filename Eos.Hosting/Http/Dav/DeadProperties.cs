using System.Xml.Linq;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using static Eos.Host.Http.DavXml;

namespace Eos.Host.Http;

/// <summary>Properties that clients store. Each is an attribute `user.dav.NAME`, whose value is its element.</summary>
internal static class DeadProperties
{
    /// <summary>Of those in `DAV:`, the only ones that are the client's.</summary>
    private static readonly string[] Writable = ["displayname", "getcontentlanguage"];

    public static IEnumerable<XElement> In(IReadOnlyDictionary<string, string> attributes) =>
        from attribute in attributes
        where attribute.Key.StartsWith(DavRules.PropertyPrefix, StringComparison.Ordinal)
        let property = ParseStored(attribute.Value)
        where property is not null && KeyOf(property.Name) == attribute.Key && !IsProtected(property.Name)
        select property;

    /// <summary>PROPPATCH: all of its changes are made, or none.</summary>
    public static async Task PatchAsync(NamespaceCall call)
    {
        await call.Client.StatStoredAsync(call.Name, call.Cancel);
        var update = await ReadAsync(call, "propertyupdate");
        var changes = new Dictionary<XName, string>();
        foreach (
            var step in update?.Elements().Where(step => step.Name == Dav + "set" || step.Name == Dav + "remove") ?? []
        )
        {
            foreach (var property in step.Elements(Dav + "prop").Elements())
                changes[property.Name] = step.Name == Dav + "set" ? TextOf(WithLanguage(property)) : "";
        }

        if (changes.Count == 0)
            throw new EosException(Errno.Invalid, "the request changes no property");
        await Preconditions.CheckAsync(call);
        var isRefused = changes.Keys.Any(IsProtected);
        if (isRefused)
            await call.Client.StatStoredAsync(call.Name, call.Cancel);
        else
            await call.Client.SetAttributesAsync(
                call.Name,
                changes.Select(change => KeyValuePair.Create(KeyOf(change.Key), change.Value)),
                cancel: call.Cancel
            );

        var response = Response(call.Path, changes.Keys.Select(name => (StatusOf(name), new XElement(name))));
        await AnswerAsync(
            call,
            StatusCodes.Status207MultiStatus,
            "multistatus",
            new[] { response }.ToAsyncEnumerable()
        );

        int StatusOf(XName name) =>
            (IsProtected(name), isRefused) switch
            {
                (true, _) => StatusCodes.Status403Forbidden,
                (_, true) => StatusCodes.Status424FailedDependency,
                _ => StatusCodes.Status200OK,
            };
    }

    /// <summary>Gives a copy the properties of its source, in place of those that it has.</summary>
    public static async Task CopyAsync(NamespaceCall call, string from, string to)
    {
        var changes = new Dictionary<string, string>();
        foreach (var property in In(await call.Client.AttributesAsync(to, call.Cancel)))
            changes[KeyOf(property.Name)] = "";
        foreach (var property in In(await call.Client.AttributesAsync(from, call.Cancel)))
            changes[KeyOf(property.Name)] = TextOf(property);
        if (changes.Count > 0)
            await call.Client.SetAttributesAsync(to, changes, cancel: call.Cancel);
    }

    private static bool IsProtected(XName name) => name.Namespace == Dav && !Writable.Contains(name.LocalName);

    private static string KeyOf(XName name) => DavRules.PropertyPrefix + Uri.EscapeDataString(name.ToString());

    /// <summary>The language of an element around it is part of a property's value.</summary>
    private static XElement WithLanguage(XElement property)
    {
        var language = XNamespace.Xml + "lang";
        property.SetAttributeValue(language, property.AncestorsAndSelf().Attributes(language).FirstOrDefault()?.Value);
        return property;
    }
}

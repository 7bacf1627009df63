using System.Xml.Linq;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>
/// Handles a lifecycle configuration's minimum object size for transitions. Eos has no transitions, but OpenTofu polls
/// until it reads back the value that it has sent. A value other than the default is stored beside the rules.
/// </summary>
internal static class TransitionSize
{
    private const string Header = "x-amz-transition-default-minimum-object-size",
        Element = "TransitionDefaultMinimumObjectSize",
        Default = "all_storage_classes_128K",
        ByClass = "varies_by_storage_class";

    /// <summary>Adds the request's value to the configuration that will be stored, and to the response.</summary>
    public static void Add(S3Call call, XElement lifecycle)
    {
        var wanted = call.Request.Header(Header) ?? Default;
        if (wanted is not (Default or ByClass))
            throw S3Error.Argument($"{Header} must be {Default} or {ByClass}");
        if (wanted != Default)
            lifecycle.Add(new XElement(Element, wanted));

        SetHeader(call, lifecycle);
    }

    /// <summary>Puts the value of a stored configuration into the response, and returns the rules.</summary>
    public static IEnumerable<XElement> Extract(S3Call call, string stored)
    {
        var lifecycle = S3Xml.Parse(stored, ExpiryRule.Root);
        SetHeader(call, lifecycle);
        return lifecycle.Elements().Where(child => child.Name != Element);
    }

    private static void SetHeader(S3Call call, XElement lifecycle) =>
        call.SetHeader(Header, lifecycle.Text(Element) == ByClass ? ByClass : Default);
}

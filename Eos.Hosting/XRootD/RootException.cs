namespace Eos.Host.XRootD;

/// <summary>The exception for an XRootD error that has no corresponding errno.</summary>
internal sealed class RootException(RootError number, string text) : Exception(text)
{
    public RootError Number => number;
}
